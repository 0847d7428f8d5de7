package control

import (
	"cmp"
	"slices"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// avoid decides again where something was to start or to be promoted on a node that nobody
// could fence: one node without a fence device must keep nothing down that may run elsewhere,
// and nothing that would wait for what can not begin there. What runs on such a node stays.
//
// Invariant: nothing that runs is stopped or demoted for the sake of a node where it may not
// begin. It would be down for as long as that node is preferred, or be started where it was and
// stopped again, for ever.
func (d *Decision) avoid(s *state.State, again func(*policy.Config) (*policy.Plan, error)) error {
	if len(d.Gated) == 0 {
		return nil
	}
	unprotected := d.exposedNodes()
	if len(unprotected) == 0 {
		return nil
	}
	d.bans = map[string]policy.Reason{}
	b, first := d.topLocations(), *d
	for b.add(d) { // what makes room for others may have them want to go there
		for pointless := true; pointless; pointless = b.pointless(d.Plan) {
			config := *first.Input.Config
			bans := b.bans(unprotected)
			first.remember(bans)
			config.Constraints = slices.Concat(config.Constraints, bans)
			plan, err := again(&config)
			if err != nil {
				return err
			}
			d.Input.Config, d.Plan = &config, plan
		}
		for i := range d.Plan.Actions {
			d.TellExposed(d.Plan.Actions[i].Reasons)
		}
		for i := range d.Plan.Blocked {
			d.TellExposed(d.Plan.Blocked[i].Reasons)
		}
		d.missed = b.missed(first.Gated, d.Plan)
		d.ready(s)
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

// topLocations tell where the outermost resources are, as long as some nodes can not be fenced.
type topLocations struct {
	tops   map[string]*policy.Resource // by the name of each part
	begin  []*policy.Resource          // something of these is about to begin, anywhere
	keeps  map[topLocation]policy.Role // what may stay where it is
	leaves map[topLocation]policy.Role // what would have to begin anew there, and may do so elsewhere
	wanted map[*policy.Resource]int    // worth of the first plan
	left   map[*policy.Resource]int    // the same as far as it may be carried out
}

type topLocation struct {
	top  *policy.Resource
	node string
}

func (d *Decision) topLocations() *topLocations {
	b := &topLocations{tops: topsOf(d.Input.Config), keeps: map[topLocation]policy.Role{}, leaves: map[topLocation]policy.Role{}}
	for _, p := range d.Plan.Current {
		if at := (topLocation{b.top(p.Resource), p.Node}); p.Role != policy.RoleStopped && b.keeps[at] != policy.RolePromoted {
			b.keeps[at] = p.Role
		}
	}
	may := map[string]policy.Role{}
	for _, x := range d.Gated {
		at := topLocation{b.top(x.Resource), x.Reasons[0].Object}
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
	b.wanted, b.left = b.worth(d.Plan.Placement, nil), b.worth(d.Plan.Placement, may)
	return b
}

// exposes says whether something may not begin because nobody could fence the node.
func exposes(b policy.Blocked) bool { return b.Reasons[0].Rule == "unprotected" }

func (b *topLocations) top(part string) *policy.Resource { return b.tops[state.BaseName(part)] }

// add takes in what a decision begins, if something of that may not begin where it was to. It
// says whether that is news.
func (b *topLocations) add(d *Decision) bool {
	known := len(b.begin)
	if !slices.ContainsFunc(d.Gated, func(x policy.Blocked) bool { return exposes(x) && !slices.Contains(b.begin, b.top(x.Resource)) }) {
		return false
	}
	for _, a := range d.Plan.Actions {
		top := b.top(a.Resource)
		if a.Protected && begins(a.Task) && top != nil && top.Kind != policy.Bundle && !slices.Contains(b.begin, top) {
			b.begin = append(b.begin, top)
		}
	}
	return len(b.begin) > known
}

// remember notes what imagined constraints stand for. No person knows their names.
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

// TellExposed says in reasons that a node could not be fenced, where they name what was imagined
// for that.
func (d *Decision) TellExposed(reasons []policy.Reason) {
	for i, r := range reasons {
		if told, ok := d.bans[r.Object]; ok && r.Rule == "location" {
			reasons[i] = told
		}
	}
}

// bans keep what begins off the nodes that nobody could fence.
func (b *topLocations) bans(nodes []string) []policy.Constraint {
	var out []policy.Constraint
	for _, top := range b.begin {
		for _, node := range nodes {
			ban := policy.Location{ID: "no-fencing-of-" + node + "-for-" + top.ID, Resource: top.ID, Node: node, Score: "-INFINITY"}
			switch role := b.keeps[topLocation{top, node}]; {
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

// pointless says whether something leaves its node for nothing: no other one takes more of it. It may
// stay then.
func (b *topLocations) pointless(plan *policy.Plan) bool {
	placed, pointless := b.worth(plan.Placement, nil), false
	for at, role := range b.leaves {
		if placed[at.top] <= b.left[at.top] {
			pointless = true
			b.keeps[at] = role
			delete(b.leaves, at)
		}
	}
	return pointless
}

// missed are the reasons for what the first plan wanted and this one leaves out.
func (b *topLocations) missed(held []policy.Blocked, plan *policy.Plan) []policy.Blocked {
	var out []policy.Blocked
	placed := b.worth(plan.Placement, nil)
	for _, x := range held {
		if top := b.top(x.Resource); exposes(x) && placed[top] < b.wanted[top] {
			out = append(out, x)
			plan.Blocked = slices.DeleteFunc(plan.Blocked, func(p policy.Blocked) bool { return p.Resource == x.Resource && p.Task == x.Task })
		}
	}
	return out
}

// worth counts what is active of each outermost resource, and what is promoted once more. may
// are the roles that some parts can have at most.
func (b *topLocations) worth(places []policy.Placement, may map[string]policy.Role) map[*policy.Resource]int {
	out := map[*policy.Resource]int{}
	for _, p := range places {
		role := cmp.Or(may[p.Resource], p.Role)
		if role != policy.RoleStopped {
			out[b.top(p.Resource)]++
		}
		if role == policy.RolePromoted {
			out[b.top(p.Resource)]++
		}
	}
	return out
}

// topsOf finds the outermost resource that each resource is a part of.
func topsOf(c *policy.Config) map[string]*policy.Resource {
	tops := map[string]*policy.Resource{}
	for i := range c.Resources {
		for part := range state.Descendants(&c.Resources[i]) {
			tops[part] = &c.Resources[i]
		}
	}
	return tops
}
