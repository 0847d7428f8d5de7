package lbservice

import (
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/agents/balance"
)

func TestARestartOfAFirewallDoesNotEndItsObjection(t *testing.T) {
	var w firewallWatch
	drops := []balance.Objection{{Text: "it drops", Stops: []string{"lb"}}}
	for _, look := range []struct {
		at    time.Duration
		found []balance.Objection
		want  int
	}{
		{0, drops, 1},
		{time.Minute, nil, 1}, // flushed
		{time.Minute + time.Second, drops, 1},
		{2 * time.Minute, nil, 1}, // mended
		{2*time.Minute + time.Second, nil, 1},
		{2*time.Minute + firewallSettles, nil, 0},
	} {
		if w.take(look.found, time.Unix(0, 0).Add(look.at)); len(w.list(false)) != look.want {
			t.Errorf("after %s: %+v", look.at, w.list(false))
		}
	}
}

func TestADirectorGivesUpOnlyIfItsFirewallGoesOnDropping(t *testing.T) {
	var w firewallWatch
	drops := []balance.Objection{{Text: "it drops", Stops: []string{"lb"}, Ends: []string{"lb"}}}
	for second, look := range []struct {
		found []balance.Objection
		ends  int
	}{{drops, 0}, {drops, 0}, {nil, 0}, {drops, 0}, {drops, 0}, {drops, 0}, {drops, 1}, {nil, 0}} {
		if w.take(look.found, time.Unix(int64(second), 0)); len(w.list(false)[0].Ends) != look.ends {
			t.Errorf("after %d s: %+v", second, w.list(false))
		}
	}
}
