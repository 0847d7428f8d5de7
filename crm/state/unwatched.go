package state

import (
	"strings"

	"github.com/holdfast-ha/holdfast/policy"
)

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

// StraysAttribute is the attribute by which a node reports what runs on it although the cluster
// did not start it there. Each line has a primitive's name, a space, and how to stop that copy.
const StraysAttribute = "holdfast-strays"

// Strays returns the copies that a node reports and the history does not know of: by primitive,
// how to stop them.
func (n *Node) Strays() map[string]string { return n.reported(StraysAttribute) }

// AsideAttribute is the attribute by which a node reports resources whose disk it has mounted for
// writing on another directory. Each line has a primitive's name, a space, and that directory.
const AsideAttribute = "holdfast-mounted-aside"

// MountedAside returns these directories, by primitive.
func (n *Node) MountedAside() map[string]string { return n.reported(AsideAttribute) }

// ReportsAside says whether the attribute has a line for a primitive, whatever its history says.
func (n *Node) ReportsAside(primitive string) bool {
	return strings.Contains("\n"+n.Attributes[AsideAttribute], "\n"+primitive+" ")
}

func (n *Node) reported(attribute string) map[string]string {
	var out map[string]string
	for line := range strings.Lines(n.Attributes[attribute]) {
		name, remedy, _ := strings.Cut(strings.TrimSpace(line), " ")
		if n.Phase == PhaseDown || n.MayRun(name) {
			continue
		}
		if out == nil {
			out = map[string]string{}
		}
		out[name] = remedy
	}
	return out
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
