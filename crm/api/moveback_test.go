package api

import (
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/state"
)

// A move whose target is fenced on the way has not succeeded, though the resource runs.
func TestAMoveToANodeThatIsFencedFails(t *testing.T) {
	for verb, req := range map[string]ResourceRequest{"move": {}, "prefer": {Score: "INFINITY", For: 600}} {
		f, c := withLab(t, "n1", "n2")
		f.frozen, req.Node = true, "n2"
		change, err := c.Resource(t.Context(), "db", verb, req, false)
		if err != nil {
			t.Fatal(err)
		}
		f.state = state.Fenced(f.state, "n2")
		f.executePlan()
		final, err := c.Wait(t.Context(), change, time.Minute, func(*Event) {})
		if err != nil || final.Result != HeldBack || !strings.Contains(final.Blocked[0].Reasons[0].Text, "finished with db on n1, because n2 became unavailable") {
			t.Errorf("%s: %+v, %v", verb, final, err)
		}
	}
}
