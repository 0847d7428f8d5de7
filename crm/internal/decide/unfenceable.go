package decide

import (
	"slices"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// avoidUnfenceable handles a plan that starts or promotes resources on a node that cannot be fenced.
// It decides again with temporary bans for such nodes, so that these resources and their
// dependents run elsewhere instead of staying down. Resources that already run there stay.
//
// Invariant: a running resource is never stopped or demoted to move it to a node where it
// may not start. It would stay down while that node is preferred, or restart in a loop.
func (d *Decision) avoidUnfenceable(s *state.State) error {
	if len(d.Gated) == 0 {
		return nil
	}
	unprotected := d.exposedNodes()
	if len(unprotected) == 0 {
		return nil
	}
	b, first := d.rerouting(), *d
	for b.add(d) { // a ban frees capacity, which may draw other resources to that node
		for pointless := true; pointless; pointless = b.pointless(d.Plan) {
			config := *first.Input.Config
			bans := b.bans(unprotected)
			first.remember(bans)
			config.Constraints = slices.Concat(config.Constraints, bans)
			plan, err := d.again(&config)
			if err != nil {
				return err
			}
			d.Input.Config, d.Plan = &config, plan
		}
		d.tellBans()
		d.missed = b.missed(first.Gated, d.Plan)
		d.applyGate(s)
	}
	return nil
}

// exposedNodes are the nodes that are online and that nobody could fence.
func (d *Decision) exposedNodes() []string {
	var online, exposed []string
	for _, n := range d.Plan.Nodes {
		if n.Online {
			online = append(online, n.Name)
		}
	}
	for _, e := range d.Exposed(online) {
		exposed = append(exposed, e.Nodes...)
	}
	return exposed
}

// rerouting tracks where the top-level resources are, for the bans of avoidUnfenceable.
type rerouting struct {
	tops   TopIndex
	begin  []*policy.Resource       // resources of which a part is about to start or be promoted, on any node
	keeps  map[TopOn]policy.Role    // what may stay where it is
	leaves map[TopOn]policy.Role    // what would have to restart there, and may move instead
	wanted map[*policy.Resource]int // worth of the first plan
	left   map[*policy.Resource]int // its worth without the actions that the gate holds back
}

func (d *Decision) rerouting() *rerouting {
	b := &rerouting{tops: TopsOf(d.Input.Config), keeps: map[TopOn]policy.Role{}, leaves: map[TopOn]policy.Role{}}
	for _, p := range d.Plan.Current {
		if at := (TopOn{b.tops.Of(p.Resource), p.Node}); p.Role != policy.RoleStopped && b.keeps[at] != policy.RolePromoted {
			b.keeps[at] = p.Role
		}
	}
	may := map[string]policy.Role{}
	for _, x := range d.Gated {
		at := TopOn{b.tops.Of(x.Resource), x.Reasons[0].Object}
		switch role := b.keeps[at]; {
		case !exposes(x):
		case x.Task != policy.TaskPromote:
			may[x.Resource] = policy.RoleStopped
			if delete(b.keeps, at); role != "" {
				b.leaves[at] = role
			}
		case may[x.Resource] == "":
			may[x.Resource] = policy.RoleUnpromoted
		}
	}
	b.wanted, b.left = b.tops.worth(d.Plan.Placement, nil), b.tops.worth(d.Plan.Placement, may)
	return b
}

// exposes reports whether an action is blocked because its node cannot be fenced.
func exposes(b policy.Blocked) bool { return b.Reasons[0].Rule == "unprotected" }

// add records the resources that a decision starts or promotes, if one not yet recorded is
// blocked on an unfenceable node. It reports whether it recorded any.
func (b *rerouting) add(d *Decision) bool {
	known := len(b.begin)
	if !slices.ContainsFunc(d.Gated, func(x policy.Blocked) bool { return exposes(x) && !slices.Contains(b.begin, b.tops.Of(x.Resource)) }) {
		return false
	}
	for _, a := range d.Plan.Actions {
		top := b.tops.Of(a.Resource)
		if a.Protected && Begins(a.Task) && top != nil && top.Kind != policy.Bundle && !slices.Contains(b.begin, top) {
			b.begin = append(b.begin, top)
		}
	}
	return len(b.begin) > known
}

// remember stores a readable reason for each temporary ban, whose id means nothing to
// users.
func (d *Decision) remember(bans []policy.Constraint) {
	why := map[string]string{}
	for _, c := range bans {
		node := c.Location.Node
		if why[node] == "" {
			why[node] = d.Unprotected(node)
		}
		d.bans[c.Location.ID] = policy.Reason{Rule: "unprotected", Object: node, Text: why[node]}
	}
}

// bans returns location constraints that keep starting resources off the given nodes.
func (b *rerouting) bans(nodes []string) []policy.Constraint {
	var out []policy.Constraint
	for _, top := range b.begin {
		for _, node := range nodes {
			ban := policy.Location{ID: "no-fencing-of-" + node + "-for-" + top.ID, Resource: top.ID, Node: node, Score: "-INFINITY"}
			switch role := b.keeps[TopOn{top, node}]; {
			case role == "":
			case role != policy.RolePromoted && top.Kind == policy.Clone:
				ban.Role = string(policy.RolePromoted)
			default:
				continue
			}
			out = append(out, policy.Constraint{Location: &ban})
		}
	}
	return out
}

// pointless finds resources that would leave their node without gaining an instance or a promotion elsewhere,
// and lifts their bans. It reports whether there were any.
func (b *rerouting) pointless(plan *policy.Plan) bool {
	placed, pointless := b.tops.worth(plan.Placement, nil), false
	for at, role := range b.leaves {
		if placed[at.Top] <= b.left[at.Top] {
			pointless = true
			b.keeps[at] = role
			delete(b.leaves, at)
		}
	}
	return pointless
}

// missed returns the blocked actions of the first plan that the new plan does not make up for.
func (b *rerouting) missed(held []policy.Blocked, plan *policy.Plan) []policy.Blocked {
	var out []policy.Blocked
	placed := b.tops.worth(plan.Placement, nil)
	for _, x := range held {
		if top := b.tops.Of(x.Resource); exposes(x) && placed[top] < b.wanted[top] {
			out = append(out, x)
			plan.Blocked = slices.DeleteFunc(plan.Blocked, func(p policy.Blocked) bool { return p.Resource == x.Resource && p.Task == x.Task })
		}
	}
	return out
}
