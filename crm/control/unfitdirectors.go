package control

import (
	"slices"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// passUnfitDirectors decides again with virtual servers banned from the nodes whose firewall would drop their
// clients. A preferred node with a wrong firewall would otherwise take a working service back and end it.
//
// Invariant: no service is given up or stopped for this. The firewall may be misjudged, or drop only some clients.
func (d *Decision) passUnfitDirectors(s *state.State, again func(*policy.Config) (*policy.Plan, error)) error {
	unfit := unfitDirectors(s)
	if len(unfit) == 0 || len(d.exposedNodes()) > 0 {
		return nil
	}
	b := &topLocations{tops: topsOf(d.Input.Config)}
	var related relations
	var sets []string
	seen := map[string]bool{}
	bans := map[string][]temporaryBan{} // by set: what cannot be helped in one must not keep another from its bans
	for _, u := range unfit {
		top := b.top(u.resource)
		isThere := func(p policy.Placement) bool {
			return p.Node == u.node && p.Role != policy.RoleStopped && b.top(p.Resource) == top
		}
		id := "firewall-of-" + u.node + "-drops-" + u.resource
		if top == nil || seen[id] || slices.ContainsFunc(d.Plan.Current, isThere) || isSentTo(s, &related, top.ID, u.node) {
			continue
		}
		seen[id] = true
		set := related.of(s, top.ID)
		if bans[set] == nil {
			sets = append(sets, set)
		}
		bans[set] = append(bans[set], temporaryBan{
			policy.Location{ID: id, Resource: top.ID, Node: u.node},
			policy.Reason{Rule: "firewall", Object: u.resource, Text: u.resource + " would not serve on " + u.node + ": " + u.why},
		})
	}
	for _, set := range sets {
		if _, err := d.tryBans(bans[set], again, func(plan *policy.Plan) bool {
			return noLess(b.worth(plan.Placement, nil), b.worth(d.Plan.Placement, nil)) && stopsNoMore(d.Plan, plan)
		}); err != nil {
			return err
		}
	}
	return nil
}

// unfitDirector is a node on which a virtual server would lose clients.
type unfitDirector struct{ resource, node, why string }

func unfitDirectors(s *state.State) (list []unfitDirector) {
	for _, node := range sortedKeys(s.Nodes) {
		for _, o := range s.Nodes[node].Objections() {
			for _, resource := range o.Stops {
				list = append(list, unfitDirector{resource, node, o.Text})
			}
		}
	}
	return list
}

// isSentTo says whether an operator moves a resource, or one that is tied to it, to a node. Such a move was forced.
func isSentTo(s *state.State, related *relations, resource, node string) bool {
	set := related.of(s, resource)
	for _, m := range s.Settings.Moves {
		if m.Node == node && related.of(s, m.Resource) == set {
			return true
		}
	}
	return slices.ContainsFunc(s.Settings.Rules, func(r state.ManualRule) bool {
		return r.Node == node && r.Expires != 0 && r.Pins(r.Resource) && related.of(s, r.Resource) == set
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
