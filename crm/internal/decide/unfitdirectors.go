package decide

import (
	"slices"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// passUnfitDirectors decides again with virtual servers banned from the nodes whose firewall would drop their
// clients. A preferred node with a wrong firewall would otherwise take a working service back and end it.
//
// Invariant: no service is given up for this, and a director is left only if it serves no client. Its firewall may
// drop only some, whose loss is less than that of a move.
func (d *Decision) passUnfitDirectors(s *state.State, again func(*policy.Config) (*policy.Plan, error)) error {
	unfit := unfitDirectors(s)
	if len(unfit) == 0 || len(d.exposedNodes()) > 0 {
		return nil
	}
	b := &topLocations{tops: TopsOf(d.Input.Config)}
	var related Relations
	bans := map[string][]temporaryBan{} // by set: what cannot be helped in one must not keep another from its bans
	seen, leaves := map[string]bool{}, map[string]bool{}
	for _, u := range unfit {
		top, id := b.top(u.resource), "firewall-of-"+u.node+"-drops-"+u.resource
		if top == nil || seen[id] || isSentTo(s, &related, top.ID, u.node) {
			continue
		}
		set := related.Of(s, top.ID)
		if slices.ContainsFunc(d.Plan.Current, func(p policy.Placement) bool { return isOn(p, u.node) && b.top(p.Resource) == top }) {
			if !servesNobody(s, d.Plan, u.node, func(resource string) bool { return related.Of(s, resource) == set }) {
				continue
			}
			leaves[set] = true
		}
		seen[id], bans[set] = true, append(bans[set], temporaryBan{
			policy.Location{ID: id, Resource: top.ID, Node: u.node},
			policy.Reason{Rule: "firewall", Object: u.resource, Text: u.resource + " would not serve on " + u.node + ": " + u.why},
		})
	}
	for _, set := range mapkeys.Sorted(bans) {
		if _, err := d.tryBans(bans[set], again, func(plan *policy.Plan) bool {
			return noLess(b.worth(plan.Placement, nil), b.worth(d.Plan.Placement, nil)) && (leaves[set] || stopsNoMore(d.Plan, plan))
		}); err != nil {
			return err
		}
	}
	return nil
}

func isOn(p policy.Placement, node string) bool {
	return p.Node == node && p.Role != policy.RoleStopped
}

// servesNobody says whether a node's firewall drops all clients of some resources, and of every virtual server among
// them that runs there.
func servesNobody(s *state.State, plan *policy.Plan, node string, among func(resource string) bool) bool {
	var ended []string
	for _, o := range s.Nodes[node].Objections() {
		ended = append(ended, o.Ends...)
	}
	return slices.ContainsFunc(ended, among) && !slices.ContainsFunc(plan.Current, func(p policy.Placement) bool {
		h := s.Nodes[node].History[p.Resource]
		return isOn(p, node) && h != nil && h.Type == state.VirtualServerType && among(p.Resource) && !slices.Contains(ended, p.Resource)
	})
}

// unfitDirector is a node on which a virtual server would lose clients.
type unfitDirector struct{ resource, node, why string }

func unfitDirectors(s *state.State) (list []unfitDirector) {
	for _, node := range mapkeys.Sorted(s.Nodes) {
		for _, o := range s.Nodes[node].Objections() {
			for _, resource := range o.Stops {
				list = append(list, unfitDirector{resource, node, o.Text})
			}
		}
	}
	return list
}

// isSentTo says whether an operator moves a resource, or one that is tied to it, to a node. Such a move was forced.
func isSentTo(s *state.State, related *Relations, resource, node string) bool {
	set := related.Of(s, resource)
	for _, m := range s.Settings.Moves {
		if m.Node == node && related.Of(s, m.Resource) == set {
			return true
		}
	}
	return slices.ContainsFunc(s.Settings.Rules, func(r state.ManualRule) bool {
		return r.Node == node && r.Expires != 0 && r.Pins(r.Resource) && related.Of(s, r.Resource) == set
	})
}

// stopsNoMore says whether a second plan stops or demotes only what the first does.
func stopsNoMore(first, second *policy.Plan) bool {
	type end struct{ resource, node, task string }
	planned := map[end]bool{}
	for _, a := range first.Actions {
		planned[end{a.Resource, a.Node, a.Task}] = true
	}
	return !slices.ContainsFunc(second.Actions, func(a policy.Action) bool {
		return a.Kind == policy.ResourceAction && (a.Task == policy.TaskStop || a.Task == policy.TaskDemote) && !planned[end{a.Resource, a.Node, a.Task}]
	})
}
