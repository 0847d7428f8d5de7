package decide

import (
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// awaited are the fence devices that a plan starts, and what comes after them.
type awaited struct {
	s       *state.State
	plan    *policy.Plan
	starts  []*policy.Action // of devices
	ordered bool             // something was made to wait
	behind  map[string]bool  // what waits, and what comes after that
}

// awaitedDevices finds the fence devices that a plan starts. It leaves out one whose start waits for an
// unprotected action, since the two would wait for each other.
func awaitedDevices(s *state.State, plan *policy.Plan, unprotected map[string]bool) *awaited {
	w := &awaited{s: s, plan: plan, behind: map[string]bool{}}
	stuck := Behind(plan.Actions, func(a *policy.Action) bool { return unprotected[a.ID] })
	for i := range plan.Actions {
		if a := &plan.Actions[i]; startsDevice(a) && !stuck[a.ID] {
			w.starts = append(w.starts, a)
		}
	}
	return w
}

func startsDevice(a *policy.Action) bool {
	return a.Kind == policy.ResourceAction && a.Task == policy.TaskStart && a.Class == "stonith"
}

// await orders an action after the starts of the devices that its node lacks, and reports whether the plan has such
// starts. If they fail, the next decision looks for other devices.
func (w *awaited) await(a *policy.Action, node *Exposure) bool {
	var devices, ids []string
	for _, start := range node.mendedBy(w.starts, w.s.FenceDoubts) {
		devices, ids = append(devices, start.Resource), append(ids, start.ID)
	}
	if len(devices) == 0 {
		return false
	}
	w.ordered = true
	if !w.follows(a) { // otherwise a predecessor has this reason
		a.Reasons = append(slices.Clip(a.Reasons), policy.Reason{
			Rule: "unprotected", Case: policy.CaseDeviceStarts, Object: devices[0], Text: "after the fence device " + strings.Join(devices, " and the device ") + " has started",
		})
	}
	a.After = append(slices.Clip(a.After), ids...)
	w.behind[a.ID] = true
	return true
}

// follows says whether an action comes after one that waits for a device.
func (w *awaited) follows(a *policy.Action) bool {
	if slices.ContainsFunc(a.After, func(id string) bool { return w.behind[id] }) {
		w.behind[a.ID] = true
	}
	return w.behind[a.ID]
}

// sort puts the devices before what waits for them.
func (w *awaited) sort() {
	if w.ordered {
		putInOrder(w.plan)
	}
}

// putInOrder puts predecessors before what waits for them, after something was made to
// wait; all else keeps its order.
func putInOrder(plan *policy.Plan) {
	index := make(map[string]int, len(plan.Actions))
	for i := range plan.Actions {
		index[plan.Actions[i].ID] = i
	}
	out := make([]policy.Action, 0, len(plan.Actions))
	done := make([]bool, len(plan.Actions))
	var put func(i int)
	put = func(i int) {
		if done[i] {
			return
		}
		done[i] = true
		for _, id := range plan.Actions[i].After {
			if first, known := index[id]; known {
				put(first)
			}
		}
		out = append(out, plan.Actions[i])
	}
	for i := range plan.Actions {
		put(i)
	}
	plan.Actions = out
}

// RuleNoRestart is the rule of the reason why something that was to restart runs on.
const RuleNoRestart = "no-restart"

// spareRestarts keeps a healthy resource running if it could not be started again because
// its node cannot be fenced. If a fence device is about to start, the stop waits for that
// start. A wrong device password thus does not take down a service that was changed in the
// same commit.
//
// Invariant: a resource that has failed or must leave is still stopped, and so are its
// dependents. One whose node leaves waits only for the device's start.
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
				Rule: RuleNoRestart, Object: a.Resource, Text: "the resource is left running unchanged, because it could not start again if it were stopped",
			}}})
			continue
		case a.Kind == policy.PseudoAction, a.Kind == policy.NodeAction, a.Kind == policy.ResourceAction && !Ends(a.Task) && a.Class != "stonith":
			continue
		}
		for _, id := range a.After {
			needed[id] = true
		}
	}
}

// again maps each stop or demotion of a healthy resource, by action id, to the start or
// promotion that follows it, if that is blocked or waits for a fence device.
func (w *awaited) again(unprotected, held map[string]bool) map[string]*policy.Action {
	well := map[string]bool{}
	for _, p := range w.plan.Current {
		well[p.Resource+" "+p.Node] = p.Role != policy.RoleStopped && !p.Failed
	}
	stuck := Behind(w.plan.Actions, func(a *policy.Action) bool { return unprotected[a.ID] && held[a.ID] })
	out := map[string]*policy.Action{}
	ending := map[string]*policy.Action{} // by resource and what would undo it
	for i := range w.plan.Actions {       // predecessors come first
		a := &w.plan.Actions[i]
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
