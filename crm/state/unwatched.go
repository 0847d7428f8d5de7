package state

import "github.com/holdfast-ha/holdfast/policy"

// The history says where a resource runs only as long as nobody but the cluster starts it.
// There are two signs that somebody else may have: the cluster has left the resource alone, or
// a node reports a copy of its own. The controller probes before it starts such a resource
// (crm/control/unwatched.go).

// SetUnwatched changes [State.Unwatched].
type SetUnwatched struct {
	Add    []string `json:"add,omitempty"`    // primitives that the cluster leaves alone
	Remove []string `json:"remove,omitempty"` // those that it manages again, and has probed since
}

func (t *transition) setUnwatched(c *SetUnwatched) *Refusal {
	t.s.Unwatched = clone(t.s.Unwatched)
	for _, name := range c.Add {
		t.s.Unwatched[name] = true
	}
	for _, name := range c.Remove {
		delete(t.s.Unwatched, name)
	}
	if len(t.s.Unwatched) == 0 {
		t.s.Unwatched = nil
	}
	return nil
}

// NeedsProbe reports whether a probe could add to what is known of an instance on the node, if
// nothing up to an index can be trusted. It could not where the engine probes anyway, where
// the instance has failed and so counts as active, or where a restart is due.
func (n *Node) NeedsProbe(instance string, index uint64) bool {
	h := n.History[instance]
	if h == nil || n.Phase != PhaseMember || h.Class == "stonith" {
		return false
	}
	last, _ := h.LastRecord(instance)
	return last.TransitionID <= int64(index) && !(failed(last) && h.mayRun(instance)) && last.Digest != policy.RestartAsked
}

// RunsWell reports whether the latest that is known of an instance on a member is that it runs.
func (n *Node) RunsWell(instance string) bool {
	if n.Phase != PhaseMember || !n.MayRun(instance) {
		return false
	}
	for id, r := range n.History[instance].Records {
		if !IsLastFailure(id) && failed(r) {
			return false
		}
	}
	return true
}
