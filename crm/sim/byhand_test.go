package sim

import (
	"slices"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/agents/fake"
	"github.com/holdfast-ha/holdfast/crm/state"
)

// TestWhatWasMovedByHandRunsOnce: web is moved by hand off a node in maintenance, and that node then
// loses its power. Without the list of unwatched resources, web starts on the third node as well.
func TestWhatWasMovedByHandRunsOnce(t *testing.T) {
	forgets := mutant{entry: func(s *state.State, c *state.Command) *state.State {
		if u := c.SetUnwatched; u != nil && len(u.Add) > 0 {
			c.SetUnwatched = nil // an empty command is refused
		}
		return s
	}}
	noticed := false
	for step := 1; step <= 2; step++ {
		if v := moveByHand(t, mutant{}, step); v != nil {
			t.Errorf("with the rule: %v", v)
		}
		v := moveByHand(t, forgets, step)
		noticed = noticed || v != nil && v.Promise == "I1"
	}
	if !noticed {
		t.Error("without the rule, nothing runs twice")
	}
}

// moveByHand plays that story, with web moving to the next node or the one after it.
func moveByHand(t *testing.T, m mutant, step int) *Violation {
	t.Helper()
	defer seeded(1)()
	w := newWorld(Options{Seed: 1, Nodes: 3, Faults: []Fault{}, mutant: m})
	w.form()
	from := w.on("web")
	i := slices.Index(w.hosts, from)
	to := w.hosts[(i+step)%3]
	w.operate(state.Command{SetNode: &state.SetNode{Node: from.name, Maintenance: new(true)}})
	w.run(5 * time.Second)
	from.agent.Set("web", fake.Stopped)
	to.agent.Set("web", fake.Started)
	w.inject(Fault{Kind: "crash", Node: 1 + i, With: 1, For: 5 * time.Second})
	w.run(30 * time.Second)
	if m.entry == nil && (w.on("web") != to || !w.truth.state.Nodes[to.name].MayRun("web")) {
		t.Errorf("the cluster has not taken web over on %s", to.name)
	}
	return w.violation
}
