package lint

import (
	"cmp"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/internal/trait"
	"github.com/holdfast-ha/holdfast/policy"
)

const stickiness = "resource-stickiness"

// groupStickiness finds groups that move although they need not. A group's own 0 says that this is meant.
func groupStickiness(c *config) (out finding.List) {
	for i := range c.Config.Resources {
		g := groupIn(&c.Config.Resources[i])
		if g == nil || c.view.OwnMeta(g, stickiness).Text == "0" {
			continue
		}
		if v := c.view.Meta(g, stickiness).Text; v == "" || v == "0" {
			out = append(out, warnOf(g, `the group %q moves back as soon as its old node returns, and is down during the move; write defaults "resource" { resource-stickiness = 100 }`, g.ID))
		} else if positive, negative := strings.CutPrefix(v, "-"); negative {
			out = append(out, warnOf(g, "with resource-stickiness = %s the group %q moves to another node whenever possible, and is down during each move; write %s", v, g.ID, positive))
		}
	}
	return out
}

// groupIn is the group that an outermost resource is or clones, or nil.
func groupIn(r *policy.Resource) *policy.Resource {
	if r.Kind == policy.Clone && len(r.Children) == 1 {
		r = &r.Children[0]
	}
	if r.Kind != policy.Group {
		return nil
	}
	return r
}

// opposedColocations finds two resources that one colocation ties together and another keeps apart.
func opposedColocations(c *config) (out finding.List) {
	first := map[[2]string]*policy.Colocation{}
	for _, k := range c.colocations() {
		if k.Resource == "" || k.With == "" || !strings.HasSuffix(cmp.Or(k.Score, static.Infinity), static.Infinity) {
			continue
		}
		pair := pairOf(k.Resource+":"+k.ResourceRole, k.With+":"+k.WithRole)
		if before := first[pair]; before == nil {
			first[pair] = k
		} else if strings.HasPrefix(before.Score, "-") != strings.HasPrefix(k.Score, "-") {
			out = append(out, warn(k.Pos, "%q and %q contradict each other about %s and %s: only one of them can have an effect", before.ID, k.ID, k.Resource, k.With))
		}
	}
	return out
}

// tornApart finds a colocation that keeps apart what must be on one node. Within a group the engine follows it,
// whatever its score, and runs a server without its disk. Elsewhere it may mean that only one of the two is to run.
func tornApart(c *config) (out finding.List) {
	groupOf, single, together := map[string]string{}, map[string]bool{}, unions{} // single: not in a clone
	for i := range c.Config.Resources {
		r := &c.Config.Resources[i]
		single[r.ID] = r.Kind == policy.Primitive
		g := groupIn(r)
		if g == nil || policy.IsFalse(c.view.Meta(g, "collocated").Text) {
			continue
		}
		for _, member := range append(slices.Clip(g.Children), *g) {
			groupOf[member.ID], single[member.ID] = g.ID, g == r
			together.join(g.ID, member.ID)
		}
	}
	direct := map[[2]string]bool{} // opposedColocations reports these
	for _, k := range c.colocations() {
		if strings.TrimPrefix(k.Score, "+") == static.Infinity && k.NodeAttribute == "" && single[k.Resource] && single[k.With] {
			together.join(k.With, k.Resource)
			direct[pairOf(k.Resource, k.With)] = true
		}
	}
	for _, k := range c.colocations() {
		if !strings.HasPrefix(k.Score, "-") {
			continue
		}
		names := []string{k.Resource, k.With}
		if len(k.Sets) == 1 && !policy.IsFalse(k.Sets[0].Sequential) {
			names = k.Sets[0].Resources
		}
		inGroup, inSet := map[string]string{}, map[string]string{}
		for _, name := range names {
			group, set := groupOf[name], together.find(name)
			if other := inGroup[group]; other != "" && group != "" {
				out = append(out, raiseIf(true, warn(k.Pos, "%q keeps %s and %s apart, but all members of the group %q must run on one node", k.ID, other, name, group), k.ID, name))
			} else if other := inSet[set]; other != "" && single[name] && k.Score == "-"+static.Infinity && !direct[pairOf(other, name)] {
				out = append(out, raiseIf(false, warn(k.Pos, "%q keeps %s and %s apart, but other colocations keep them together: either one resource cannot run, or a colocation has no effect", k.ID, other, name), k.ID, name))
			}
			inGroup[group], inSet[set] = name, name
		}
	}
	return out
}

// loneConstraints finds a colocation or an order that names only one resource.
func loneConstraints(c *config) (out finding.List) {
	for _, con := range c.Config.Constraints {
		if set, at := onlySet(con); c.namesOne(set) {
			out = append(out, raise(finding.Refuse, warn(at, "%q names only %s: specify the other resource", con.ID(), set.Resources[0]), con.ID()))
		}
	}
	return out
}

// unrelatedSets finds a colocation or an order whose only set relates its resources to nothing.
func unrelatedSets(c *config) (out finding.List) {
	for _, con := range c.Config.Constraints {
		if set, at := onlySet(con); policy.IsFalse(set.Sequential) && !c.namesOne(set) {
			out = append(out, warn(at, "%q has no effect: its only set has sequential = false, so the resources in the set are independent of each other", con.ID()))
		}
	}
	return out
}

// onlySet is the set of a colocation or an order that has exactly one, with the constraint's position.
func onlySet(con policy.Constraint) (none policy.ResourceSet, at policy.Pos) {
	switch sets := con.Sets(); {
	case len(sets) != 1 || sets[0].IDRef != "":
	case con.Colocation != nil:
		return sets[0], con.Colocation.Pos
	case con.Order != nil:
		return sets[0], con.Order.Pos
	}
	return none, at
}

// namesOne reports whether a set stands for one resource. A tag or a template may stand for several.
func (c *config) namesOne(set policy.ResourceSet) bool {
	return len(set.Resources) == 1 && indexOf(c.Config.Templates, set.Resources[0]) < 0 &&
		!slices.ContainsFunc(c.Config.Tags, func(t policy.Tag) bool { return t.ID == set.Resources[0] && len(t.Members) > 1 })
}

// unorderedAddresses finds an address that must run with a clone and has no order with it. A standby
// then stops the service while clients still reach the node.
func unorderedAddresses(c *config) (out finding.List) {
	ordered := map[*policy.Resource]bool{} // with anything, since an order may lead over a third resource
	for _, o := range c.orders() {
		ordered[c.tops[o.First]], ordered[c.tops[o.Then]] = true, true
		for _, set := range o.Sets {
			for _, name := range set.Resources {
				ordered[c.tops[name]] = true
			}
		}
	}
	for _, k := range c.colocations() {
		follower, clone := c.tops[k.Resource], c.tops[k.With]
		if cmp.Or(k.Score, static.Infinity) == static.Infinity && follower != nil && clone != nil &&
			clone.Kind == policy.Clone && !ordered[clone] && !c.view.Promotable(clone) && hasAddress(follower) {
			out = append(out, warnOf(follower, "%q runs with %q but is not ordered after it, so clients can reach a node where the service is not running; add after = [%[2]s]", follower.ID, k.With))
		}
	}
	return out
}

// untiedAddresses finds an address that a change parts from all services which it ran with, while one of them stays.
func untiedAddresses(c *config) (out finding.List) {
	for _, x := range c.partedAddresses() {
		out = append(out, c.byID[x.Resource].warn("%q and %q may run on different nodes after this change, making the service unreachable; put both into one group, or add with = [%[2]s]", x.Resource, x.From))
	}
	return out
}

func (c *config) partedAddresses() (out []Separation) {
	if c.old == nil {
		return nil
	}
	before, served, former := c.old.ties().place, c.served(), map[string]string{} // by the sets of what ran together
	for _, p := range c.primitives {
		if p.takesClients() {
			former[before.find(p.ID)] = p.ID
		}
	}
	for _, p := range c.primitives {
		if service := former[before.find(p.ID)]; service != "" && p.is(trait.Address) && !served[c.ties().place.find(p.ID)] {
			out = append(out, Separation{p.ID, service})
		}
	}
	return out
}

// served are the sets of what runs together that have a service.
func (c *config) served() map[string]bool {
	out := map[string]bool{}
	for _, p := range c.primitives {
		if p.takesClients() {
			out[c.ties().place.find(p.ID)] = true
		}
	}
	return out
}

func (p *primitive) takesClients() bool { return p.mayKeepData() || p.is(trait.Balancer) }

func hasAddress(top *policy.Resource) bool {
	return slices.ContainsFunc(static.Primitives(*top), func(r policy.Resource) bool { return trait.Address.Of(&r) })
}
