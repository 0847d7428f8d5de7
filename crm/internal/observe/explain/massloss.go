package explain

import (
	"fmt"
	"slices"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/plain"
	"github.com/holdfast-ha/holdfast/policy"
)

// awaitFenceQueue says which queued fencings the actions of a resource wait for, directly or through other actions.
func awaitFenceQueue(x *Explanation, plan *policy.Plan, parts map[string]bool, queue []string, why string) {
	needed, targets := map[string]bool{}, map[string]bool{}
	for _, a := range slices.Backward(plan.Actions) { // predecessors come first
		if !needed[a.ID] && (a.Kind == policy.PseudoAction || !parts[state.BaseName(a.Resource)]) {
			continue
		}
		for _, id := range a.After {
			needed[id] = true
		}
		if a.Kind == policy.FenceAction {
			targets[a.Node] = true
		}
	}
	if awaited := slices.DeleteFunc(slices.Clone(queue), func(node string) bool { return !targets[node] }); len(awaited) > 0 {
		x.Caveats = append(x.Caveats, why,
			fmt.Sprintf("%s waits for the fencing of %s; to fence a node now: crm node fence %s", x.Resource, plain.Few(awaited, 3), awaited[0]))
	}
}
