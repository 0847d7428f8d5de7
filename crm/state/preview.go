package state

import (
	"cmp"

	"github.com/holdfast-ha/holdfast/crm/state/internal/tree"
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
		a.HistoryID = cmp.Or(a.HistoryID, a.Resource)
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

// Ended is the state as if a stop or demote on a node had just ended, well or
// not. It is for a node without a majority that goes on alone; nobody else ever
// sees it.
func Ended(s *State, node string, a policy.Action, ok bool, at int64) *State {
	next := *s
	t := &transition{s: &next, c: &Command{At: at}}
	n := t.node(node)
	name := cmp.Or(a.HistoryID, a.Resource)
	if n == nil || n.History[name] == nil && a.Type == "" {
		return s
	}
	rec := policy.OpRecord{CallID: int64(s.Index) + at, TransitionID: int64(s.Index) + at, LastChange: at / 1000, Decider: "holdfast", MagicOK: true}
	if !ok {
		rec.RC, rec.Status = 1, policy.OpError
	}
	h := n.History[name]
	if h == nil {
		h = &ResourceHistory{Class: a.Class, Provider: a.Provider, Type: a.Type}
	}
	t.record(n, &Operation{Node: node, Action: a, Class: h.Class, Provider: h.Provider, Type: h.Type}, rec)
	return &next
}

// AllStopped is the state as if the configuration wanted nothing to run. It is
// for a node that must end alone; nobody else ever sees it.
func AllStopped(s *State) *State {
	next := *s
	c := *s.Config.Policy
	stop := policy.NVSet{ID: "stop-all", Score: tree.TopScore, Pairs: []policy.Pair{{Name: "stop-all-resources", Value: "true"}, {Name: "no-quorum-policy", Value: "ignore"}}}
	c.Options = append([]policy.NVSet{stop}, c.Options...)
	next.Config.Policy = &c
	return &next
}

// Unasked returns the state without the histories that which selects, as if those resources
// had not been probed. Fail counts stay. It is only for planning; no entry is applied to
// it.
func Unasked(s *State, which func(resource, node string) bool) *State {
	next := *s
	t := &transition{s: &next, c: &Command{}}
	for _, node := range mapkeys.Sorted(s.Nodes) {
		for _, name := range mapkeys.Sorted(s.Nodes[node].History) {
			if which(name, node) {
				delete(t.node(node).History, name)
			}
		}
	}
	return &next
}
