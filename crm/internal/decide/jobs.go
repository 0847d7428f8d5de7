package decide

import (
	"slices"

	"github.com/holdfast-ha/holdfast/crm/internal/jobs/jobstate"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// Conflicts returns a function that finds, for each node, the first planned action that breaks a job's tie to a
// resource. The scheduler stops runs for these actions, and the controller delays the actions until the runs have exited.
func Conflicts(d *Decision) func(jobstate.Tie) map[string]*policy.Action {
	known := map[jobstate.Tie]map[string]*policy.Action{}
	return func(tie jobstate.Tie) map[string]*policy.Action {
		if known[tie] != nil {
			return known[tie]
		}
		byNode, parts := map[string]*policy.Action{}, state.Descendants(state.FindResource(d.Input.Config, tie.Name))
		for i := range d.Plan.Actions {
			a := &d.Plan.Actions[i]
			if a.Kind != policy.ResourceAction || byNode[a.Node] != nil || !tie.BrokenBy(a.Task) || !parts[state.BaseName(a.Resource)] {
				continue
			}
			if !slices.ContainsFunc(d.Gated, func(b policy.Blocked) bool { return b.Resource == a.Resource && b.Node == a.Node && b.Task == a.Task }) {
				byNode[a.Node] = a
			}
		}
		known[tie] = byNode
		return byNode
	}
}

// Evicts reports whether a decision moves a resource away from a node that is cut off.
func Evicts(d *Decision) bool { return len(d.evicted) > 0 }
