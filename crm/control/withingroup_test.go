package control

import (
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/fake"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// A colocation repeats what the group g says. g has to leave n1 and cannot start on n2, and goes to n3 as a whole.
func TestAColocationWithinAGroupChangesNothing(t *testing.T) {
	for _, pair := range [][2]string{{"a", "b"}, {"b", "a"}, {"a", "g"}, {"g", "b"}} {
		for _, score := range []string{"INFINITY", "100"} {
			c := cluster()
			c.Constraints = []policy.Constraint{
				{Colocation: &policy.Colocation{ID: "again", Resource: pair[0], With: pair[1], Score: score}},
				{Location: &policy.Location{ID: "at-n1", Resource: "g", Node: "n1", Score: "30"}},
				{Location: &policy.Location{ID: "at-n2", Resource: "g", Node: "n2", Score: "20"}},
			}
			w, standby := three(t, 9, c), true
			w.hosts["n2"].agent.Always("a", agents.Start, fake.Answer{Code: agents.ErrInstalled})
			w.apply(state.Command{By: "test", SetNode: &state.SetNode{Node: "n1", Standby: &standby}})
			if w.run(20 * time.Second); w.on("a") != "n3" || w.on("b") != "n3" {
				t.Errorf("%s with %s, %s: a is on %q, and b on %q", pair[0], pair[1], score, w.on("a"), w.on("b"))
			}
		}
	}
}
