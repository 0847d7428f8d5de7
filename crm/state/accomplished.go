package state

import (
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// Accomplished returns the state as if what is under way on members, and then the given actions, had succeeded
// in order. It is used for previews only.
func Accomplished(s *State, actions []policy.Action) *State {
	next := *s
	t := &transition{s: &next, c: &Command{At: s.Clock}}
	var begun []policy.Action
	next.Pending = clone(s.Pending)
	for _, id := range mapkeys.Sorted(s.Pending) {
		if op := s.Pending[id]; Changes(op.Action.Task) && s.Nodes[op.Node] != nil && s.Nodes[op.Node].Phase == PhaseMember {
			begun = append(begun, op.Action)
			delete(next.Pending, id)
		}
	}
	for i, a := range append(begun, actions...) {
		n := s.Nodes[a.Node]
		if a.Kind != policy.ResourceAction || n == nil || n.Phase != PhaseMember {
			continue
		}
		if a.HistoryID == "" {
			a.HistoryID = a.Resource
		}
		if a.Task == policy.TaskClearFailCount {
			if t.s.Nodes[a.Node].History[a.HistoryID] != nil {
				t.cleanOne(a.Node, a.HistoryID, &Cleanup{})
			}
			continue
		}
		rec := policy.OpRecord{
			RC: int64(a.ExpectedRC), CallID: int64(s.Index) + int64(i) + 1, TransitionID: int64(s.Index) + 1, LastChange: s.Clock / 1000,
			Decider: "holdfast", MagicOK: true,
		}
		if a.Task == policy.TaskMonitor && a.IntervalMS == 0 {
			rec.RC = 7
		}
		t.record(t.node(a.Node), &Operation{Node: a.Node, Action: a, Class: a.Class, Provider: a.Provider, Type: a.Type}, rec)
	}
	t.endRemoved()
	return &next
}

// Fenced returns the state as if the fencing of a node had just been confirmed. It is used for
// previews only.
func Fenced(s *State, node string) *State {
	next := *s
	t := &transition{s: &next, c: &Command{At: s.Clock}}
	t.fenced(FenceRecord{Target: node, Boot: s.Nodes[node].Boot, OK: true, Ended: s.Clock}, false)
	return &next
}
