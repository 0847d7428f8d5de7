package decide

import (
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// KeptOn is what still runs on a node that is about to leave: unmanaged resources, and those
// that could not be stopped. Fence devices do not count.
func KeptOn(plan *policy.Plan, c *policy.Config, node string) []state.Kept {
	var out []state.Kept
	for _, p := range plan.Current {
		if p.Node != node || p.Role == policy.RoleStopped {
			continue
		}
		if r := state.FindResource(c, state.BaseName(p.Resource)); r != nil && r.Class == "stonith" {
			continue
		}
		out = append(out, state.Kept{Resource: p.Resource, Promoted: p.Role == policy.RolePromoted})
	}
	return out
}

// holdKept holds back what would run a second time because a node that is down
// left it running.
//
// Invariant: a node that left is down, but what it was not allowed to stop
// counts as running there until the node is back, has booted again or is
// confirmed off. Copies of a clone may run beside each other, so of clones only
// a second promotion is held.
func holdKept(s *state.State, plan *policy.Plan, held map[string]bool, blocked *[]policy.Blocked) {
	where := map[string]string{}
	for _, name := range mapkeys.Sorted(s.Nodes) {
		for _, k := range s.Nodes[name].Kept {
			if k.Promoted {
				where[policy.TaskPromote+" "+state.BaseName(k.Resource)] = name
			}
			where[policy.TaskStart+" "+k.Resource] = name
		}
	}
	if len(where) == 0 {
		return
	}
	for _, a := range plan.Actions {
		if a.Kind != policy.ResourceAction || !Begins(a.Task) {
			continue
		}
		key := policy.TaskStart + " " + a.Resource
		if a.Task == policy.TaskPromote {
			key = policy.TaskPromote + " " + state.BaseName(a.Resource)
		} else if strings.Contains(a.Resource, ":") {
			continue
		}
		node := where[key]
		if node == "" || held[a.ID] {
			continue
		}
		held[a.ID] = true
		*blocked = append(*blocked, policy.Blocked{Resource: a.Resource, Node: a.Node, Task: a.Task, Reasons: []policy.Reason{{
			Rule: "kept", Object: node,
			Text: fmt.Sprintf("%s was running when %s left: start that node's daemon or run 'crm node fence %s'; if the node is off, run 'crm node confirm-off %s'",
				a.Resource, node, node, node),
		}}})
	}
}

// holdForUnseen holds back what follows from the engine's belief that a resource is stopped, while it runs on a
// node that left, or that is back and has not answered its probe.
//
// Invariants:
//
//   - Nothing stops only because it is ordered after such a resource.
//   - No other instance is promoted until the node that is back has answered, or is fenced.
func holdForUnseen(c *policy.Config, s *state.State, plan *policy.Plan, held map[string]bool, blocked *[]policy.Blocked) {
	left, unseen := unseenOn(s, plan)
	if len(left) == 0 {
		return
	}
	tops, causes := TopsOf(c), map[string]string{} // the node behind each resource that seems to start or stop
	add := func(name, node string) {
		if causes[name] = node; tops[name] != nil {
			causes[tops[name].ID] = node
		}
	}
	var related Relations
	probing := map[string]string{} // by set; with half of the answers, any of its resources may seem unable to run
	for _, name := range mapkeys.Sorted(left) {
		if add(name, left[name]); unseen[name] {
			probing[related.Of(s, name)] = left[name]
		}
	}
	for name := range tops {
		if node := probing[related.Of(s, name)]; node != "" {
			causes[name] = node
		}
	}
	otherwise := func(r policy.Reason) bool {
		return r.Rule != "requires" && r.Rule != "blocked-by" || causes[state.BaseName(r.Object)] == ""
	}
	holdCancels(plan, left, held)
	for more := true; more; {
		more = false
		for _, a := range plan.Actions {
			name := state.BaseName(a.Resource)
			switch {
			case a.Kind != policy.ResourceAction || held[a.ID]:
			case a.Task == policy.TaskPromote:
				held[a.ID] = unseen[name]
			case Undoes[a.Task] != "" && len(a.Reasons) > 0 && !slices.ContainsFunc(a.Reasons, otherwise):
				node := causes[state.BaseName(a.Reasons[0].Object)]
				add(name, node)
				held[a.ID], more = true, true
				if s.Nodes[node].Phase == state.PhaseDown {
					*blocked = append(*blocked, policy.Blocked{Resource: a.Resource, Node: a.Node, Task: a.Task, Reasons: []policy.Reason{{
						Rule: "kept", Object: node, Text: "the resource is left running, because a dependency was still active when " + node + " left the cluster",
					}}})
				}
			}
		}
	}
}

// holdCancels keeps the monitors of an instance whose promotion has to wait for another node.
func holdCancels(plan *policy.Plan, left map[string]string, held map[string]bool) {
	waits := map[[2]string]bool{}
	for _, a := range plan.Actions {
		if a.Task == policy.TaskPromote && left[state.BaseName(a.Resource)] != "" {
			waits[[2]string{a.Resource, a.Node}] = true
		}
	}
	for _, a := range plan.Actions {
		if a.Task == policy.TaskCancel && waits[[2]string{a.Resource, a.Node}] {
			held[a.ID] = true
		}
	}
}

// unseenOn returns the node of each primitive that may run there unknown to the engine, and those of them
// whose node has joined again. Of a clone on a node that is down only a promoted instance counts.
func unseenOn(s *state.State, plan *policy.Plan) (left map[string]string, unseen map[string]bool) {
	left, unseen = map[string]string{}, map[string]bool{}
	for _, node := range mapkeys.Sorted(s.Nodes) {
		n := s.Nodes[node]
		for _, k := range n.Kept {
			if name := state.BaseName(k.Resource); k.Promoted || name == k.Resource {
				left[name] = node
			}
		}
		if len(n.Unseen) == 0 || n.Phase == state.PhaseDown {
			continue
		}
		probed := map[string]bool{} // without a probe there is nothing to wait for
		for _, a := range plan.Actions {
			if IsProbe(a) && a.Node == node {
				probed[state.BaseName(a.Resource)] = true
			}
		}
		for _, name := range n.Unseen {
			if probed[name] || n.Phase == state.PhaseLost {
				left[name], unseen[name] = node, true
			}
		}
	}
	return left, unseen
}

// Remaining are the resources that still run on a node that leaves, each with the reason
// if it can not be stopped. Fence devices are none of them.
func (d *Decision) Remaining(node string) []string {
	var out []string
	for _, k := range KeptOn(d.Plan, d.Input.Config, node) {
		text := k.Resource
		for _, b := range d.Plan.Blocked {
			if b.Resource == k.Resource && b.Node == node && len(b.Reasons) > 0 {
				text += ", because " + b.Reasons[0].Text
				break
			}
		}
		out = append(out, text)
	}
	return out
}
