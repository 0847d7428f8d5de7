package state

import (
	"slices"

	"github.com/holdfast-ha/holdfast/policy"
)

// without are the primitives that do not run on a lost node, for certain, so that a start of
// them elsewhere need not wait until the node is fenced.
//
// Invariant: only what the log knows to be stopped there, or never found, is among them, and
// only while no order about it is without an answer. A lost node gets no new orders, and
// executors act on nothing else. Copies of a clone wait as ever, and so does what a person may
// have started there.
func (s *State) without(n *Node) []string {
	if s.Settings.Nodes[n.Name].Maintenance {
		return nil
	}
	var out []string
	strays := n.Strays()
	for _, name := range sortedKeys(n.History) {
		h := n.History[name]
		if BaseName(name) != name || h.Last != nil || len(h.Records) == 0 || h.mayRun(name) || h.watched() {
			continue
		}
		if _, reported := strays[name]; !reported && !s.Unwatched[name] {
			out = append(out, name)
		}
	}
	for _, op := range s.Pending {
		if op.Node == n.Name {
			out = slices.DeleteFunc(out, func(name string) bool { return name == BaseName(op.Action.Resource) })
		}
	}
	return out
}

// watched says whether something was found after the last operation.
func (h *ResourceHistory) watched() bool {
	for id, r := range h.Records {
		if (r.IntervalMS > 0 || r.Operation == Noticed) && !IsLastFailure(id) && r.Status != policy.OpCancelled && !r.Ended {
			return true
		}
	}
	return false
}
