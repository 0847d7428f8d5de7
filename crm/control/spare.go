package control

import (
	"slices"

	"github.com/holdfast-ha/holdfast/policy"
)

// RuleNoRestart is the rule of the reason why something that was to restart runs on.
const RuleNoRestart = "no-restart"

// spareRestarts keeps a healthy resource running if it could not be started again because
// its node cannot be fenced. If a fence device is about to start, the stop waits for that
// start. A wrong device password thus does not take down a service that was changed in the
// same commit.
//
// Invariant: a resource that has failed or must leave is still stopped, and so are its
// dependents.
func (w *awaited) spareRestarts(unprotected, held map[string]bool, blocked *[]policy.Blocked) {
	again := w.again(unprotected, held)
	if len(again) == 0 {
		return
	}
	needed := map[string]bool{}
	for i := len(w.plan.Actions) - 1; i >= 0; i-- { // successors come first
		a := &w.plan.Actions[i]
		begin := again[a.ID]
		switch {
		case needed[a.ID]:
		case begin != nil && w.behind[begin.ID]:
			for _, start := range w.starts {
				a.After = append(slices.Clip(a.After), start.ID)
			}
			continue
		case begin != nil:
			held[a.ID] = true
			*blocked = append(*blocked, policy.Blocked{Resource: a.Resource, Node: a.Node, Task: a.Task, Reasons: []policy.Reason{{
				Rule: RuleNoRestart, Object: a.Resource, Text: "it runs on as it is, for it could not begin again",
			}}})
			continue
		case a.Kind == policy.PseudoAction, a.Kind == policy.ResourceAction && !ends(a.Task) && a.Class != "stonith":
			continue
		}
		for _, id := range a.After {
			needed[id] = true
		}
	}
}

// ends says whether a task makes something end.
func ends(task string) bool { return task == policy.TaskStop || task == policy.TaskDemote }

// again maps each stop or demotion of a healthy resource, by action id, to the start or
// promotion that follows it, if that is blocked or waits for a fence device.
func (w *awaited) again(unprotected, held map[string]bool) map[string]*policy.Action {
	well := map[string]bool{}
	for _, p := range w.plan.Current {
		well[p.Resource+" "+p.Node] = p.Role != policy.RoleStopped && !p.Failed
	}
	stuck, out := map[string]bool{}, map[string]*policy.Action{}
	ending := map[string]*policy.Action{} // by resource and what would undo it
	for i := range w.plan.Actions {       // predecessors come first
		a := &w.plan.Actions[i]
		stuck[a.ID] = unprotected[a.ID] && held[a.ID] || slices.ContainsFunc(a.After, func(id string) bool { return stuck[id] })
		switch end := ending[a.Task+" "+a.Resource]; {
		case a.Kind != policy.ResourceAction:
		case a.Task == policy.TaskStop && well[a.Resource+" "+a.Node]:
			ending[policy.TaskStart+" "+a.Resource] = a
		case a.Task == policy.TaskDemote && well[a.Resource+" "+a.Node]:
			ending[policy.TaskPromote+" "+a.Resource] = a
		case end != nil && (w.behind[a.ID] || stuck[a.ID] && end.Node == a.Node):
			out[end.ID] = a
		}
	}
	return out
}
