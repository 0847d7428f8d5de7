package control

import (
	"slices"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// stopBeforeClearing takes the clearing of a failure out of a plan while the stop after that failure is
// still to come. The engine clears it when the parameters have changed or the resource was removed; a
// later decision does so again.
//
// Invariant: a start that has failed is stopped. Its record is all that says so: without it the
// resource is probed with its new parameters, which do not find what the old ones have launched.
func stopBeforeClearing(s *state.State, plan *policy.Plan) {
	clears := func(a policy.Action) bool { return a.Task == policy.TaskClearFailCount }
	if !slices.ContainsFunc(plan.Actions, clears) {
		return
	}
	owed := map[[2]string]bool{}
	for _, a := range plan.Actions {
		if n := s.Nodes[a.Node]; a.Kind == policy.ResourceAction && a.Task == policy.TaskStop && n != nil && n.LastFailed(historyName(a)) {
			owed[[2]string{state.BaseName(a.Resource), a.Node}] = true
		}
	}
	plan.Actions = slices.DeleteFunc(slices.Clone(plan.Actions), func(a policy.Action) bool {
		return clears(a) && owed[[2]string{state.BaseName(a.Resource), a.Node}]
	})
}
