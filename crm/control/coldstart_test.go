package control

import (
	"slices"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// The log says that c runs on n1, and d is to start after it on n2. That counts only if n1 is heard in that boot.
func TestNothingStartsAfterWhatRanBeforeAPowerLoss(t *testing.T) {
	c := cluster()
	c.Constraints = []policy.Constraint{
		{Location: &policy.Location{ID: "c-n1", Resource: "c", Node: "n1", Score: "INFINITY"}},
		{Location: &policy.Location{ID: "d-n2", Resource: "d", Node: "n2", Score: "INFINITY"}},
		{Order: &policy.Order{ID: "c-d", First: "c", Then: "d"}},
	}
	w := three(t, 9, c)
	stopped, asConfigured := "Stopped", ""
	w.apply(state.Command{By: "test", SetResource: &state.SetResource{Resource: "d", TargetRole: &stopped}})
	w.run(10 * time.Second)
	w.apply(state.Command{By: "test", SetResource: &state.SetResource{Resource: "d", TargetRole: &asConfigured}})
	starts := func(effects []Effect) bool {
		return slices.ContainsFunc(effects, func(e Effect) bool {
			p, ok := e.(Propose)
			return ok && p.Command.Begin != nil && p.Command.Begin.Ops[0].Action.Task == policy.TaskStart
		})
	}
	for story, n1 := range map[string]Presence{"heard": {Boot: 1, Up: true}, "never heard": {}, "booted again": {Boot: 2, Up: true}} {
		leader := New(DefaultConfig("n2"))
		leader.Step(w.now, Together{Changed{State: w.s}, Members{Nodes: map[string]Presence{"n1": n1, "n2": {Boot: 1, Up: true}, "n3": {Boot: 1, Up: true}}, Format: 8}})
		if got := starts(leader.Step(w.now, Lead{Term: w.s.Term})); got != (story == "heard") {
			t.Errorf("%s: d starts: %t", story, got)
		}
		if story == "never heard" && !starts(leader.Step(w.now.Add(time.Minute), Tick{})) {
			t.Error("d waits for ever for a node that is not lost")
		}
	}
}
