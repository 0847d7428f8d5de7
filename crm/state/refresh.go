package state

import (
	"slices"

	"github.com/holdfast-ha/holdfast/crm/state/internal/reconfig"
	"github.com/holdfast-ha/holdfast/crm/state/internal/tree"
	"github.com/holdfast-ha/holdfast/policy"
)

// While the cluster leaves a resource alone, a person may change it both by hand and in the
// configuration, or delete it and keep its service. A refresh then tells the cluster to take what
// runs for what is configured (crm/internal/change/ops/refresh.go). It does so by operations with a [Refresh].
//
// Invariant: a probe for a refresh changes nothing unless it finds the resource running. So how a
// resource was started is not forgotten because of a probe that looked in another place.

// Refresh marks an operation that is ordered for a refresh.
//
//   - A probe with the configured parameters: if it finds the resource, that counts as started with them.
//   - A probe with InsteadOf: if it finds the resource, that is noted in [ResourceHistory.FoundBy].
//   - A delete: a removed resource is given up on its node, without a call of its agent.
type Refresh struct {
	InsteadOf string `json:"instead-of,omitempty"` // a removed instance, whose place the probed resource may take
}

// Adopts reports whether an operation with this result replaces the parameters of the start.
func (o *Operation) Adopts(rec policy.OpRecord) bool {
	return o.Refresh != nil && o.Refresh.InsteadOf == "" && o.Action.Task == policy.TaskMonitor && foundRunning(rec)
}

// GivesUp reports whether an operation leaves a removed resource running.
func (o *Operation) GivesUp() bool { return o.Refresh != nil && o.Action.Task == policy.TaskDelete }

func foundRunning(rec policy.OpRecord) bool {
	return rec.Status == policy.OpDone && slices.Contains([]int64{0, 8, 190, 191}, rec.RC)
}

// refreshed takes the result of an operation with a [Refresh], and reports whether it is to be recorded.
func (t *transition) refreshed(n *Node, op *Operation, rec policy.OpRecord) bool {
	if op.Adopts(rec) {
		delete(n.History, op.Action.HistoryID)
		return true
	}
	if old := n.History[op.Refresh.InsteadOf]; old != nil && foundRunning(rec) {
		h := *old
		h.FoundBy = append(slices.Clip(h.FoundBy), tree.BaseName(op.Action.HistoryID))
		n.History[op.Refresh.InsteadOf] = &h
	}
	return false
}

// Successors returns the configured primitives that may be a removed one under another name or
// agent: they have its name, or an address, device, path or unit of it. Of those that were there
// beside it, one that runs is something else.
func (s *State) Successors(gone string) []string {
	inForce := s.InForce()
	old := tree.FindResource(inForce, gone)
	if old == nil {
		return nil
	}
	marks := reconfig.Identity(old, inForce)
	var out []string
	tree.EachPrimitive(s.Config.Policy.Resources, func(r, _ *policy.Resource) {
		shares := slices.ContainsFunc(reconfig.Identity(r, s.Config.Policy), func(mark string) bool { return slices.Contains(marks, mark) })
		if r.ID == gone || shares && !s.RunsElsewhere(r.ID, "") {
			out = append(out, r.ID)
		}
	})
	return out
}
