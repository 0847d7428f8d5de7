package precheck

import (
	"fmt"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

func TestMembersAreAskedForANewWatchdog(t *testing.T) {
	for device, want := range map[string]string{
		"/dev/null":    "[]",
		"/no/such/old": "[]",
		"/no/such":     "[n1: /no/such does not exist, so no watchdog resets the node if it hangs]",
	} {
		st := state.New()
		st.Nodes["n1"] = &state.Node{Name: "n1", Phase: state.PhaseMember}
		st.Config.Cluster.Watchdog, st.Config.Cluster.WatchdogMS = "/no/such/old", 5000
		r := Changes(st, time.Now(), &policy.Config{}, &policy.Config{})
		r.AskForWatchdog(&config.Watchdog{Device: device})
		for node, questions := range r.Questions {
			r.Take(node, Machine{}.Answer(t.Context(), questions))
		}
		if got := fmt.Sprint(r.Findings(nil).Texts()); got != want {
			t.Errorf("%s: got %s, want %s", device, got, want)
		}
	}
}
