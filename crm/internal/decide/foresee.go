package decide

import (
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// Foresee returns the successive decisions for a state, at least one. Actions that wait for
// a removed resource to stop appear only in a later decision, so it assumes that all
// actions succeed and decides again while removed resources keep stopping. The same goes for the
// resources of a node in maintenance, which are left alone only until that node is fenced, and for a
// resource that can start once its failures are forgotten.
func Foresee(s *state.State, now time.Time, dc string, quorum bool, needed ...string) ([]*Decision, error) {
	var out []*Decision
	for {
		d, err := DecideNeeding(s, now, dc, quorum, needed...)
		if err != nil {
			return nil, err
		}
		out = append(out, d)
		if after := d.afterFencingInMaintenance(s); after != s {
			s = after
			continue
		}
		if len(out) == 1 && d.forgives() {
			s = state.Accomplished(s, d.possible())
			continue
		}
		if len(s.Removed) == 0 {
			return out, nil
		}
		left := len(s.Removed)
		if s = state.Accomplished(s, d.possible()); len(s.Removed) == left {
			return out, nil
		}
	}
}

// forgives reports whether a decision clears the failures of a resource whose start is blocked.
func (d *Decision) forgives() bool {
	blocked := map[string]bool{}
	for _, b := range d.Plan.Blocked {
		blocked[state.BaseName(b.Resource)] = b.Task == policy.TaskStart
	}
	return slices.ContainsFunc(d.Plan.Actions, func(a policy.Action) bool {
		return a.Task == policy.TaskClearFailCount && blocked[state.BaseName(a.Resource)]
	})
}

// possible are the actions that are not held back, nor wait for one that is.
func (d *Decision) possible() []policy.Action {
	held := map[string]bool{}
	for _, b := range d.Gated {
		held[b.Task+" "+b.Resource+" "+b.Node] = true
	}
	stuck := Behind(d.Plan.Actions, func(a *policy.Action) bool { return held[a.Task+" "+a.Resource+" "+a.Node] })
	return slices.DeleteFunc(slices.Clone(d.Plan.Actions), func(a policy.Action) bool { return stuck[a.ID] })
}

// afterFencingInMaintenance returns the state that follows a decision which fences a node in
// maintenance, or else s.
func (d *Decision) afterFencingInMaintenance(s *state.State) *state.State {
	possible, next, frees := d.possible(), s, false
	for _, a := range possible {
		if n := next.Nodes[a.Node]; a.Kind != policy.FenceAction || a.Task == policy.TaskOn || n == nil || n.Phase == state.PhaseDown {
			continue
		}
		next = state.Fenced(next, a.Node)
		frees = frees || slices.ContainsFunc(d.Plan.Nodes, func(n policy.NodeView) bool { return n.Name == a.Node && n.Maintenance })
	}
	if !frees {
		return s
	}
	return state.Accomplished(next, possible)
}
