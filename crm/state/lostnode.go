package state

import (
	"github.com/holdfast-ha/holdfast/crm/state/internal/tree"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// Without returns the sorted primitives that do not run on a lost node, for certain, so that a start of
// them elsewhere need not wait until the node is fenced.
//
// Invariant: only what the log knows to be stopped there, or never found, is among them, and
// only while no order about it is without an answer. A lost node gets no new orders, and
// executors act on nothing else. Copies of a clone wait as ever, and so does what a person may
// have started there.
func (s *State) Without(node string) []string {
	n := s.Nodes[node]
	if n == nil || n.Phase != PhaseLost || s.Settings.Nodes[n.Name].Maintenance {
		return nil
	}
	var out []string
	strays, ordered := n.Strays(), map[string]bool{}
	for _, op := range s.Pending {
		if op.Node == n.Name {
			ordered[tree.BaseName(op.Action.Resource)] = true
		}
	}
	for _, name := range mapkeys.Sorted(n.History) {
		if tree.BaseName(name) != name || ordered[name] || n.Incoming[name] != "" || !n.History[name].stoppedForCertain(name) {
			continue
		}
		if _, reported := strays[name]; !reported && !s.Unwatched[name] {
			out = append(out, name)
		}
	}
	return out
}

// shutsDown says whether the engine is told that a node is shutting down. It fences such a node only for what its history shows.
//
// Invariant: a lost node is spared only if all resources are known to be stopped there. After a cleanup or a
// restart of the daemon, the history lacks what may still run.
func (s *State) shutsDown(n *Node) bool {
	if !n.Leaving || n.Phase != PhaseLost {
		return n.Leaving
	}
	stopped := map[string]bool{}
	for name, h := range n.History {
		if !h.stoppedForCertain(name) || n.Incoming[name] != "" {
			return false
		}
		stopped[tree.BaseName(name)] = true
	}
	all := s.Fencing[n.Name] == nil && len(s.Jobs.On(n.Name)) == 0
	tree.EachPrimitive(s.InForce().Resources, func(r, _ *policy.Resource) { all = all && stopped[r.ID] })
	return all
}

// stoppedForCertain says whether the last word of a history is a stop, or a probe that found nothing.
func (h *ResourceHistory) stoppedForCertain(name string) bool {
	return h.Last == nil && len(h.Records) > 0 && !h.mayRun(name) && !h.watched()
}

// watched reports whether a recurring monitor or a watch has a current record.
func (h *ResourceHistory) watched() bool {
	for id, r := range h.Records {
		if (r.IntervalMS > 0 || r.Operation == Noticed) && !IsLastFailure(id) && r.Status != policy.OpCancelled && !r.Ended {
			return true
		}
	}
	return false
}
