package api

import (
	"slices"

	"github.com/holdfast-ha/holdfast/crm/control"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// The engine plans as if each fencing succeeded. While one keeps failing, the actions that are
// ordered after it do not happen, so a plan and a wait list them as blocked.

// behindFailedFencing returns the actions that wait for a fencing that has failed or has no device, by their ids.
func behindFailedFencing(s *state.State, d *control.Decision) map[string]policy.Blocked {
	if !slices.ContainsFunc(d.Plan.Actions, func(a policy.Action) bool { return a.Kind == policy.FenceAction }) {
		return nil
	}
	awaits, out := map[string]string{}, map[string]policy.Blocked{} // the node, by action
	for _, a := range d.Plan.Actions {                              // predecessors come first
		if a.Kind == policy.FenceAction && (fencingFails(s, a.Node) || a.Task != policy.TaskOn && !control.HasUsableDevice(s, a.Node)) {
			awaits[a.ID] = a.Node
			continue
		}
		at := slices.IndexFunc(a.After, func(id string) bool { return awaits[id] != "" })
		if at < 0 {
			continue
		}
		node := awaits[a.After[at]]
		if awaits[a.ID] = node; a.Kind == policy.ResourceAction {
			why := "which has failed so far"
			if !fencingFails(s, node) {
				why = "which no device can fence"
			}
			out[a.ID] = policy.Blocked{Resource: a.Resource, Node: a.Node, Task: a.Task, Reasons: []policy.Reason{
				{Rule: "node-lost", Object: node, Text: "it waits for the fencing of " + node + ", " + why},
			}}
		}
	}
	return out
}

func fencingFails(s *state.State, node string) bool {
	f := s.Fencing[node]
	return f != nil && f.LastError != ""
}

// changesRole says whether a task is worth a line of its own when it is blocked.
func changesRole(task string) bool {
	return slices.Contains([]string{policy.TaskStart, policy.TaskStop, policy.TaskPromote, policy.TaskDemote}, task)
}

// awaitFencing moves the actions that wait for a failed fencing to Blocked, and takes back the
// movements that rest on them.
func (p *Plan) awaitFencing(waiting map[string]policy.Blocked) {
	held := map[string]bool{}
	for _, b := range waiting {
		held[state.BaseName(b.Resource)] = held[state.BaseName(b.Resource)] || changesRole(b.Task)
	}
	p.Actions = slices.DeleteFunc(p.Actions, func(a policy.Action) bool {
		b, waits := waiting[a.ID]
		if waits && changesRole(a.Task) {
			p.Blocked = append(p.Blocked, b)
		}
		return waits
	})
	p.Moves = slices.DeleteFunc(p.Moves, func(m Movement) bool { return held[m.Resource] })
}

// unfenced is what a change wants and waits for a failed fencing.
func (f *follower) unfenced(s *state.State, d *control.Decision) []policy.Blocked {
	var out []policy.Blocked
	waiting := behindFailedFencing(s, d)
	for _, id := range mapkeys.Sorted(waiting) {
		if name := state.BaseName(waiting[id].Resource); changesRole(waiting[id].Task) && (f.scope[name] || f.parts[name]) {
			out = append(out, waiting[id])
		}
	}
	return out
}
