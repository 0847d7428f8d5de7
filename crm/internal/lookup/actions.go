package lookup

import (
	"slices"

	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// HeldIn tells which actions of a decision are held back.
func HeldIn(d *decide.Decision) func(policy.Action) bool {
	held := map[[3]string]bool{}
	for _, b := range d.Gated {
		held[[3]string{b.Task, b.Resource, b.Node}] = true
	}
	return func(a policy.Action) bool { return held[[3]string{a.Task, a.Resource, a.Node}] }
}

// Blocked is everything that should happen and can not. A fence device that is banned from the last
// node in service is no fault: on two nodes every standby would be one.
func Blocked(d *decide.Decision) []policy.Blocked {
	return slices.DeleteFunc(slices.Concat(d.Plan.Blocked, d.Gated), func(b policy.Blocked) bool { return d.StandsBy(b.Resource) })
}

// RealActions are the actions that somebody carries out, without what only an
// executor needs. Their After names real actions only.
func RealActions(p *policy.Plan) []policy.Action {
	through := map[string][]string{} // pseudo action -> the real ones that it stands for
	out := slices.Grow([]policy.Action(nil), len(p.Actions))
	for _, a := range p.Actions { // predecessors come first
		var after []string
		for _, id := range a.After {
			if real, pseudo := through[id]; pseudo {
				after = append(after, real...)
			} else {
				after = append(after, id)
			}
		}
		slices.Sort(after)
		after = slices.Compact(after)
		if a.Kind == policy.PseudoAction {
			through[a.ID] = after
			continue
		}
		a.After, a.Params, a.Meta = after, nil, nil
		out = append(out, a)
	}
	return out
}

// The engine plans as if each fencing succeeded. While one keeps failing, the actions that are
// ordered after it do not happen, so a plan and a wait list them as blocked.

// BehindFailedFencing returns the actions that wait for a fencing that has failed or has no device, by their ids.
func BehindFailedFencing(s *state.State, d *decide.Decision) map[string]policy.Blocked {
	if !slices.ContainsFunc(d.Plan.Actions, func(a policy.Action) bool { return a.Kind == policy.FenceAction }) {
		return nil
	}
	awaits, out := map[string]string{}, map[string]policy.Blocked{} // the node, by action
	for _, a := range d.Plan.Actions {                              // predecessors come first
		if a.Kind == policy.FenceAction && (FencingFails(s, a.Node) || a.Task != policy.TaskOn && !decide.HasUsableDevice(s, a.Node)) {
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
			if !FencingFails(s, node) {
				why = "which no device can fence"
			}
			out[a.ID] = policy.Blocked{Resource: a.Resource, Node: a.Node, Task: a.Task, Reasons: []policy.Reason{
				{Rule: "node-lost", Object: node, Text: "it waits for the fencing of " + node + ", " + why},
			}}
		}
	}
	return out
}

func FencingFails(s *state.State, node string) bool {
	f := s.Fencing[node]
	return f != nil && f.LastError != ""
}

// ChangesRole says whether a task is worth a line of its own when it is blocked.
func ChangesRole(task string) bool {
	return slices.Contains([]string{policy.TaskStart, policy.TaskStop, policy.TaskPromote, policy.TaskDemote}, task)
}
