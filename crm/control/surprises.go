package control

import (
	"maps"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// A course is abandoned when something happens that its plan did not expect. This file
// detects such events.

// endedSince are the operations that were in flight in one state, or were ordered after it, and are not
// in flight in a later one.
func endedSince(was, is *state.State, ordered []*state.Operation) []ended {
	ops := lists.Map(mapkeys.Sorted(was.Pending), func(id string) *state.Operation { return was.Pending[id] })
	var out []ended
	for _, op := range append(ops, ordered...) {
		if is.Pending[op.ID] == nil {
			out = append(out, ended{op, foreseen(is, op)})
		}
	}
	return out
}

// foreseen reports whether an operation ended as its plan expects. One that leaves no record, such as a
// notification, always counts as done.
func foreseen(s *state.State, op *state.Operation) bool {
	a := &op.Action
	switch a.Task {
	case policy.TaskNotify, policy.TaskCancel, policy.TaskDelete:
		return true
	}
	n := s.Nodes[op.Node]
	if n == nil || n.History[a.HistoryID] == nil {
		return false
	}
	for _, r := range n.History[a.HistoryID].Records {
		if r.TransitionID == int64(op.Index) && r.IntervalMS == a.IntervalMS {
			return reached(r, int64(a.ExpectedRC))
		}
	}
	return false
}

// reached reports whether an operation had the expected result. A demotion that finds nothing running counts as
// done, so that the plan goes on with the stop. A new plan could ask for the demotion again without end.
func reached(r policy.OpRecord, expected int64) bool {
	return r.Status == policy.OpDone && (r.RC == expected || r.Operation == policy.TaskDemote && r.RC == 7)
}

// surprises returns the sets with a state change that no ordered operation explains; ""
// stands for all sets.
func (c *Controller) surprises(old *progress, over []ended) map[string]bool {
	was, is, out := old.state, c.state, map[string]bool{}
	if is.Changed["config"] > was.Index || letInAfterAll(was, is) {
		out[""] = true
	}
	if is.Changed["nodes"] > was.Index {
		c.nodeSurprises(old, is, out)
	}
	explained := map[string]bool{}
	for _, e := range over {
		if set := c.setOf(e.op.Action); e.ok && old.follows[set].knows(e.op.Key) {
			explained[e.op.Node+" "+e.op.Action.HistoryID] = true
		} else {
			out[set] = true
		}
	}
	for _, op := range is.Pending {
		if set := c.setOf(op.Action); changesOnOneNode(op.Action.Task) && !old.follows[set].knows(op.Key) {
			out[set] = true // an order of an earlier decision reached the log after this one
		}
	}
	for topic, at := range is.Changed {
		if at <= was.Index || !strings.HasPrefix(topic, "rsc:") { // most are old, and their text need not be read
			continue
		}
		name := strings.TrimPrefix(topic, "rsc:")
		for node, after := range is.Nodes {
			before := was.Nodes[node]
			if old.fencedAsPlanned(before, after) {
				continue
			}
			if !sameHistory(before, after, name) && (!explained[node+" "+name] || failedSince(after, name, was.Index)) {
				out[c.together.Of(c.state, name)] = true
			}
		}
	}
	return out
}

// letInAfterAll reports whether fence devices have let in a node that they had refused. The plan has avoided that
// node, perhaps for one that is unfit.
func letInAfterAll(was, is *state.State) bool {
	for name, old := range was.Nodes {
		if n := is.Nodes[name]; old.Unfencing.LastError != "" && n != nil && n.Unfencing.LastError == "" {
			return true
		}
	}
	return false
}

// sameHistory says whether the same is known of a resource on a node.
func sameHistory(was, is *state.Node, name string) bool {
	if was == nil || is == nil {
		return was == is
	}
	return was.History[name] == is.History[name]
}

// failedSince says whether an entry after an index tells of a failure.
func failedSince(n *state.Node, name string, index uint64) bool {
	if n == nil || n.History[name] == nil {
		return false
	}
	for _, r := range n.History[name].Records {
		if r.CallID > int64(index) && !reached(r, r.ExpectedRC) {
			return true
		}
	}
	return false
}

// nodeSurprises looks at what has changed about nodes. Scores that an agent keeps for its own
// resource concern that one; everything else may concern all.
func (c *Controller) nodeSurprises(last *progress, is *state.State, out map[string]bool) {
	was := last.state
	if len(was.Nodes) != len(is.Nodes) {
		out[""] = true
		return
	}
	for name, n := range is.Nodes {
		old := was.Nodes[name]
		if was.Settings.Nodes[name] != is.Settings.Nodes[name] {
			out[""] = true
			return
		}
		if old == n || last.fencedAsPlanned(old, n) {
			continue
		}
		if old == nil || old.Phase != n.Phase || old.Boot != n.Boot || old.Incarnation != n.Incarnation || old.Joined != n.Joined ||
			old.Leaving != n.Leaving || old.Unfencing != n.Unfencing || !maps.Equal(old.Lasting, n.Lasting) || !slices.Equal(old.Report.Faults, n.Report.Faults) {
			out[""] = true
			return
		}
		for _, attr := range changedKeys(old.Attributes, n.Attributes) {
			out[c.scoreOf(attr)] = true
		}
	}
}

// fencedAsPlanned reports whether the only change to a node is a fencing that the plans
// expected. They already contain the recovery and its notifications.
func (p *progress) fencedAsPlanned(was, is *state.Node) bool {
	return was != nil && is != nil && p.fences[is.Name] && was.Phase == state.PhaseLost && is.Phase == state.PhaseDown && is.Fenced
}

// endFencings notes in the courses which of their fencings are over.
func (p *progress) endFencings(is *state.State) {
	for _, co := range distinct(p.follows) {
		for _, a := range co.plan.Actions {
			if a.Kind == policy.FenceAction && p.fencedAsPlanned(p.state.Nodes[a.Node], is.Nodes[a.Node]) {
				co.done[a.ID] = true
			}
		}
	}
}

// scoreOf is the set of the resource whose promotion score an attribute is, or "".
func (c *Controller) scoreOf(attr string) string {
	for _, prefix := range []string{"master-", "promotion-"} {
		if rsc, ok := strings.CutPrefix(attr, prefix); ok && state.FindResource(c.state.InForce(), state.BaseName(rsc)) != nil {
			return c.together.Of(c.state, rsc)
		}
	}
	return ""
}

func changedKeys(a, b map[string]string) []string {
	var out []string
	for k, v := range a {
		if other, ok := b[k]; !ok || other != v {
			out = append(out, k)
		}
	}
	for k := range b {
		if _, ok := a[k]; !ok {
			out = append(out, k)
		}
	}
	return out
}
