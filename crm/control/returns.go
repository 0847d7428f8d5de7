package control

import (
	"slices"

	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// markReturns sets [state.Operation.Returns]. A course ends with any surprise, such as an agent's new
// score, and with its leader. The state then still knows where a resource is to come back.
//
// Invariant: the role of a failed instance is not kept for it. Its agents say who has the best data.
func markReturns(s *state.State, plan *policy.Plan, ops []state.Operation) {
	if !slices.ContainsFunc(ops, func(op state.Operation) bool { return decide.Undoes[op.Action.Task] != "" }) {
		return
	}
	type step struct{ task, primitive, node string }
	wanted, failed := map[step]bool{}, map[string]bool{}
	for _, a := range plan.Actions {
		if a.Kind == policy.ResourceAction {
			wanted[step{a.Task, state.BaseName(a.Resource), a.Node}] = true
		}
	}
	for _, b := range plan.Blocked { // a start that has its node only waits for something
		wanted[step{b.Task, state.BaseName(b.Resource), b.Node}] = true
	}
	tops := decide.TopsOf(s.InForce())
	for _, p := range plan.Current {
		if top := tops[state.BaseName(p.Resource)]; top != nil && p.Failed && p.Role == policy.RolePromoted {
			failed[top.ID] = true
		}
	}
	for i := range ops {
		op, name := &ops[i], state.BaseName(ops[i].Action.Resource)
		restarts := wanted[step{policy.TaskStart, name, op.Node}]
		switch top := tops[name]; {
		case op.Action.Task == policy.TaskStop:
			op.Returns = restarts
		case op.Action.Task == policy.TaskDemote && top != nil:
			_, moving := s.Settings.Moves[top.ID]
			op.Returns = restarts && wanted[step{policy.TaskPromote, name, op.Node}] && !failed[top.ID] && !moving
		}
	}
}
