package state

import (
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/state/internal/tree"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// causeMemory is how long a fencing for a failed resource prevents another fencing for that
// resource. A mistake in the configuration fails on one node after the other, within
// minutes. A day later somebody has seen the first one, or it is another matter.
const causeMemory = 24 * time.Hour

// keepCauses is how many resources are remembered for which nodes were fenced.
const keepCauses = 100

// FencedFor remembers that a member was to be fenced because a resource failed there: it
// could not be stopped, or its configuration wants that (on-fail = "fence").
type FencedFor struct {
	Cause string `json:"cause"` // see CauseOf
	Node  string `json:"node"`
	Boot  uint64 `json:"boot"`
	At    int64  `json:"at"` // the last attempt, Unix milliseconds
}

// CauseOf names what a failed resource counts as where nodes are fenced for it: itself, or
// the clone or bundle that it is an instance of.
func CauseOf(c *policy.Config, resource string) string {
	base := tree.BaseName(resource)
	for i := range c.Resources {
		if r := &c.Resources[i]; (r.Kind == policy.Clone || r.Kind == policy.Bundle) && tree.Descendants(r)[base] {
			return r.ID
		}
	}
	return base
}

// Away is a node other than the named one that was lost or fenced and is not back, or nil.
// One that left in good order is not away.
func (s *State) Away(but string) *Node {
	for _, name := range mapkeys.Sorted(s.Nodes) {
		n := s.Nodes[name]
		if name != but && (n.Phase == PhaseLost || n.Fenced || s.Fencing[name] != nil) {
			return n
		}
	}
	return nil
}

// FencedBefore is the earlier fencing that speaks against fencing a node for a cause that
// failed there at failed (Unix seconds; 0: unknown), or nil. Further attempts at the boot
// that the first one was for are the same fencing.
func (s *State) FencedBefore(cause string, n *Node, failed int64) *FencedFor {
	for i := range s.FencedFor {
		f := &s.FencedFor[i]
		switch {
		case f.Cause != cause, f.Node == n.Name && f.Boot == n.Boot:
		case failed == 0 || failed*1000 < f.At+causeMemory.Milliseconds():
			return f
		}
	}
	return nil
}

// noteCauses remembers for what a member is fenced. One mistake can fail several stops, and some of
// them reach the log between the decision and this entry. They are causes of this fencing too.
func (t *transition) noteCauses(f *FenceBegin) {
	if len(f.Causes) == 0 {
		return
	}
	causes := slices.Clone(f.Causes)
	history, inForce := t.s.Nodes[f.Target].History, t.s.InForce()
	for _, name := range mapkeys.Sorted(history) {
		last, _ := history[name].LastRecord(name)
		if last.Operation != policy.TaskStop || !failed(last) || last.NeverRan {
			continue
		}
		if cause := CauseOf(inForce, name); !slices.Contains(causes, cause) {
			causes = append(causes, cause)
		}
	}
	for _, cause := range causes {
		others := slices.DeleteFunc(slices.Clone(t.s.FencedFor), func(o FencedFor) bool { return o.Cause == cause })
		t.s.FencedFor = bounded(others, keepCauses, FencedFor{Cause: cause, Node: f.Target, Boot: f.Boot, At: t.c.clusterTime()})
	}
}

// forgetCauses allows fencing again for a resource that an operator has cleaned up; ""
// means all. The controller's own cleanups do not count, since no operator has seen those
// failures.
func (t *transition) forgetCauses(resource string) {
	if t.c.Term != 0 || len(t.s.FencedFor) == 0 {
		return
	}
	parts := tree.Descendants(tree.FindResource(t.s.Config.Policy, resource))
	t.s.FencedFor = slices.DeleteFunc(slices.Clone(t.s.FencedFor), func(f FencedFor) bool {
		return resource == "" || f.Cause == tree.BaseName(resource) || parts[f.Cause] ||
			tree.Descendants(tree.FindResource(t.s.Config.Policy, f.Cause))[tree.BaseName(resource)]
	})
}

// mayFenceFor refuses to fence a member for a failed resource while another node is away.
//
// Invariant: a failed resource never costs the cluster a second machine. What the decision
// has seen may have changed, for a node can be lost at any time.
func (t *transition) mayFenceFor(f *FenceBegin) *Refusal {
	if len(f.Causes) == 0 {
		return nil
	}
	if other := t.s.Away(f.Target); other != nil {
		return refuse(Stale, "node %s will not be fenced because of %s while node %s is offline", f.Target, strings.Join(f.Causes, ", "), other.Name)
	}
	return nil
}
