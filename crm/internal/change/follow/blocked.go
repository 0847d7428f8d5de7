package follow

import (
	"fmt"
	"slices"

	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/health"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// held is what the change wanted and can not have: what is blocked for its
// object, or, when it has none, what was not blocked before.
func (f *Follower) held(s *state.State, d *decide.Decision) []policy.Blocked {
	var out []policy.Blocked
	blocked := lookup.Blocked(d)
	if f.object == "" || f.ticket() != "" { // the start of a named resource does report a missing ticket
		blocked = lookup.BlockedUnexpectedly(s, d)
	}
	for _, b := range blocked {
		if f.object == "" && f.concerns(b.Resource) && !f.before.blocked[blockedKey(b)] || f.parts[state.BaseName(b.Resource)] || f.keepsFromEmptying(d, b) {
			out = append(out, b)
		}
	}
	return out
}

// anyDiskBusy reports whether a node has found a resource's disk in use outside the cluster.
func anyDiskBusy(s *state.State) bool {
	return slices.ContainsFunc(mapkeys.Sorted(s.Nodes), func(node string) bool { return len(s.Nodes[node].MountedAside()) > 0 })
}

// keepsFromEmptying says whether something cannot stop on the node that the change has put into standby.
func (f *Follower) keepsFromEmptying(d *decide.Decision, b policy.Blocked) bool {
	return f.isAbout(b.Node) && (b.Task == policy.TaskStop || b.Task == policy.TaskDemote) &&
		slices.ContainsFunc(d.Plan.Nodes, func(n policy.NodeView) bool { return n.Name == b.Node && n.Standby })
}

// uncertain are the stops that a change wants of nodes that are lost and not fenced, or that left
// without stopping their resources. Such a node hears no order, and what ran there may run on.
//
// Invariant: nobody is told that something has stopped as long as that is not certain. The next
// thing that people do is to use its data or its address elsewhere.
func (f *Follower) uncertain(s *state.State, d *decide.Decision) []policy.Blocked {
	var out []policy.Blocked
	ends := func(id string) bool {
		name := state.BaseName(id)
		return (f.parts[name] || f.object == "" && f.scope[name]) && !goesOn(d.Plan.Placement, name)
	}
	for _, node := range mapkeys.Sorted(s.Nodes) {
		n := s.Nodes[node]
		for _, k := range n.Kept {
			if ends(k.Resource) {
				out = append(out, policy.Blocked{Task: policy.TaskStop, Resource: k.Resource, Node: node, Reasons: []policy.Reason{{
					Rule: "kept", Object: node, Text: health.LeftRunningText(node, k.Resource),
				}}})
			}
		}
		if n.Phase != state.PhaseLost {
			continue
		}
		for _, id := range mapkeys.Sorted(n.History) {
			if !n.MayRun(id) || !ends(id) {
				continue
			}
			out = append(out, policy.Blocked{Task: policy.TaskStop, Resource: id, Node: node, Reasons: []policy.Reason{{
				Rule: "node-lost", Object: node, Text: fmt.Sprintf("%s may still be running, because %s is lost and not fenced: run 'crm node fence %s', or 'crm node confirm-off %s' if the node is off", id, node, node, node),
			}}})
		}
	}
	return out
}

// goesOn says whether a resource is to run anywhere: then its start waits for the fencing, and
// says so itself.
func goesOn(wanted []policy.Placement, name string) bool {
	return slices.ContainsFunc(wanted, func(p policy.Placement) bool { return lookup.Active(p) && state.BaseName(p.Resource) == name })
}

// unfenced is what a change wants and waits for a failed fencing.
func (f *Follower) unfenced(s *state.State, d *decide.Decision) []policy.Blocked {
	var out []policy.Blocked
	waiting := lookup.BehindFailedFencing(s, d)
	for _, id := range mapkeys.Sorted(waiting) {
		if name := state.BaseName(waiting[id].Resource); lookup.ChangesRole(waiting[id].Task) && (f.scope[name] || f.parts[name]) {
			out = append(out, waiting[id])
		}
	}
	return out
}
