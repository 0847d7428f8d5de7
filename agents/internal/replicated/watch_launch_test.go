package replicated

import (
	"context"
	"testing"

	"github.com/holdfast-ha/holdfast/agents"
)

// shortLived is a server that is never seen running. It is launched while the watch first looks.
type shortLived struct {
	Server
	launches int64
}

func (s *shortLived) Launches() int64            { return s.launches }
func (s *shortLived) Look() (int, error)         { s.launches = 1; return 0, nil }
func (*shortLived) Renew()                       {}
func (*shortLived) HangUp()                      {}
func (*shortLived) LastWords() string            { return "killed" }
func (*shortLived) Closed(context.Context, bool) {}

func TestTheEndOfAServerThatWasLaunchedDuringARound(t *testing.T) {
	events := 0
	w := Watch{Resource: "db", Server: &shortLived{}, Jobs: &Jobs{}, Emit: func(agents.Event) { events++ }}
	for range 3 {
		w.round(t.Context())
	}
	if events != 2 {
		t.Errorf("%d events, want one for the old server and one for the new", events)
	}
}
