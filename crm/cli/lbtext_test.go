package cli

import (
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/agents/balance"
	"github.com/holdfast-ha/holdfast/crm/api"
)

func TestADamagedTableShowsInTheFirstLine(t *testing.T) {
	vs := api.VirtualServer{Resource: "web_lb", Director: "n1", Status: balance.Status{Good: 3, Damage: "the table was removed"}}
	if first, _, _ := strings.Cut(virtualServerText(vs, time.Now()), "\n"); !strings.HasSuffix(first, "on n1  not balancing as configured") {
		t.Error(first)
	}
}

func TestHowADrainEnds(t *testing.T) {
	drain := api.ManualRule{Undo: "crm lb ready web_lb app2"}
	if got := drainEnd(drain); got != "returns with 'crm lb ready web_lb app2'" {
		t.Error(got)
	}
	drain.Expires = time.Unix(1e9, 0)
	if got := drainEnd(drain); got != "returns by itself at "+stamp(drain.Expires) {
		t.Error(got)
	}
}

func TestASettingThatOutlivedItsServer(t *testing.T) {
	vs := api.VirtualServer{Resource: "lb", Status: balance.Status{Servers: []balance.ServerStatus{{Server: balance.Server{Name: "new"}}}}}
	for name, gone := range map[string]bool{"old": true, "new": false} {
		text := serverSettingText(vs, api.ManualRule{ID: "drain-lb-" + name}, time.Now())
		if strings.Contains(text, "no server has that name") != gone {
			t.Errorf("%s: %s", name, text)
		}
	}
}
