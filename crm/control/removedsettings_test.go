package control

import (
	"testing"

	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/policy"
)

// A removed resource stops with the timeout and the parameters under which it ran, wherever
// they were written. Nothing is asked of its agent without them.
func TestWhatIsRemovedKeepsItsTimeoutAndParameters(t *testing.T) {
	timeout := []policy.Pair{{Name: "timeout", Value: "100s"}}
	for where, write := range map[string]func(c *policy.Config, db *policy.Resource){
		"in its operation": func(_ *policy.Config, db *policy.Resource) {
			db.Operations.List = []policy.Op{{Name: "stop", Interval: "0", Attributes: timeout}}
		},
		"in defaults that go with it": func(c *policy.Config, _ *policy.Resource) {
			c.OpDefaults = []policy.NVSet{{ID: "ops", Pairs: timeout}}
		},
	} {
		t.Run(where, func(t *testing.T) {
			c := configOf(nil, collective(policy.Group, "g", "", dummy("data"), dummy("db")))
			db := &c.Resources[0].Children[1]
			db.Params = []policy.NVSet{{ID: "db-params", Pairs: []policy.Pair{{Name: "port", Value: "5432"}}}}
			write(c, db)
			g := newGround(t, "n1", "n2")
			g.set(c)
			g.settle(first)

			g.set(configOf(nil))
			stops := 0
			for over := false; !over; over = g.steps(first, 1) {
				d, err := decide.Decide(g.s, g.now, "n1", true)
				if err != nil {
					t.Fatal(err)
				}
				for _, a := range d.Ready {
					if a.Kind != policy.ResourceAction || a.Resource != "db" {
						continue
					}
					if a.Task != policy.TaskStop || a.TimeoutMS != 100_000 || a.Params["port"] != "5432" {
						t.Fatalf("%s with %v, for %d ms", a.ID, a.Params, a.TimeoutMS)
					}
					stops++
				}
			}
			if stops != 1 || len(g.s.Removed) > 0 {
				t.Errorf("%d stops; left: %+v", stops, g.s.Removed)
			}
		})
	}
}
