package decide

import (
	"slices"

	"github.com/holdfast-ha/holdfast/crm/internal/fault"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// awaitFiles holds back starts on a node that has not yet dealt with its files and secrets. The node reports within
// seconds even if a command or a disk hangs, so nothing is told as blocked. A fence device never waits.
func awaitFiles(s *state.State, plan *policy.Plan, held map[string]bool, blocked *[]policy.Blocked) {
	if s.Deliveries.Index == 0 {
		return
	}
	for i := range plan.Actions {
		if a := &plan.Actions[i]; a.Kind == policy.ResourceAction && (a.Task == policy.TaskStart || a.Task == policy.TaskReload) && a.Class != "stonith" && s.FilesBehind(a.Node) {
			held[a.ID] = true
		}
	}
	for _, u := range unusableFiles(s) {
		for _, a := range plan.Actions {
			if a.Kind == policy.ResourceAction && (a.Task == policy.TaskStart || a.Task == policy.TaskReload) && a.Node == u.Node && state.BaseName(a.Resource) == u.Resource && !held[a.ID] {
				held[a.ID] = true
				*blocked = append(*blocked, policy.Blocked{Resource: a.Resource, Node: a.Node, Task: a.Task, Reasons: []policy.Reason{{Rule: "unfit", Object: u.Resource, Text: u.Text}}})
			}
		}
	}
}

// lackingFiles makes a node unfit for the resources of each file that it could not put in place.
func lackingFiles(s *state.State, n *state.Node) (out []Unfit) {
	for _, f := range n.Receipt.Faults.Of(fault.FileNotPlaced) {
		i := slices.IndexFunc(s.Deliveries.Files, func(o state.File) bool { return o.Path == f.Object })
		if i < 0 {
			continue
		}
		for _, resource := range s.Deliveries.Files[i].On {
			for _, name := range mapkeys.Sorted(state.Descendants(state.FindResource(s.Config.Policy, resource))) {
				if state.FindResource(s.Config.Policy, name).Kind == policy.Primitive {
					out = append(out, Unfit{n.Name, name, fault.CannotStart, n.Name + " lacks the current version of " + f.Object + ": " + f.Text})
				}
			}
		}
	}
	return out
}

// unusableFiles lists the primitives that must not start on a node, because one of their files was never installed
// there or belongs to a partly replaced set.
func unusableFiles(s *state.State) (out []Unfit) {
	for _, node := range mapkeys.Sorted(s.Nodes) {
		n := s.Nodes[node]
		if n.Phase != state.PhaseMember || len(n.Receipt.Unusable) == 0 {
			continue
		}
		for _, f := range lists.Filter(s.Deliveries.Files, func(f state.File) bool { return slices.Contains(n.Receipt.Unusable, f.Path) }) {
			for _, name := range s.PrimitivesOf(f.On...) {
				out = append(out, Unfit{node, name, fault.FileNotPlaced, f.Path + " is not installed on " + node + ": see 'crm file status'"})
			}
		}
	}
	return out
}
