package config

import (
	"cmp"
	"slices"

	"github.com/holdfast-ha/holdfast/crm/internal/change/static"
	"github.com/holdfast-ha/holdfast/policy"
)

// lintUnorderedAddresses warns of an address that must run with a clone and has no order with it. A standby
// then stops the service while clients still reach the node.
func (d *decoder) lintUnorderedAddresses() {
	c := d.out.Policy
	tops := topResources(c)
	ordered := map[*policy.Resource]bool{} // with anything, since an order may lead over a third resource
	for _, con := range c.Constraints {
		if o := con.Order; o != nil {
			ordered[tops[o.First]], ordered[tops[o.Then]] = true, true
			for _, set := range o.Sets {
				for _, name := range set.Resources {
					ordered[tops[name]] = true
				}
			}
		}
	}
	for _, con := range c.Constraints {
		k := con.Colocation
		if k == nil || cmp.Or(k.Score, static.Infinity) != static.Infinity {
			continue
		}
		follower, clone := tops[k.Resource], tops[k.With]
		if follower == nil || clone == nil || clone.Kind != policy.Clone || ordered[clone] || static.True(clone.Meta, "promotable") {
			continue
		}
		if hasAddress(follower) {
			d.advise(follower.ID, "No order", "%q runs with %q and does not wait for it, so clients can reach a node where that has stopped or not started yet; add after = [%[2]s]", follower.ID, k.With)
		}
	}
}

// lintUntiedAddresses warns of an address that a change parts from all services which it ran with, while one of them stays.
func (d *decoder) lintUntiedAddresses() {
	if d.opt.InForce == nil {
		return
	}
	before, now, all := tiesOf(d.opt.InForce), tiesOf(d.out.Policy), fullResources(d.out.Policy)
	served, former := map[string]bool{}, map[string]string{} // by the sets of what runs together
	for _, w := range all {
		if mayKeepData(w) || isVirtualServer(&w.written) {
			served[now.place.find(w.id)], former[before.place.find(w.id)] = true, w.id
		}
	}
	for _, w := range all {
		if service := former[before.place.find(w.id)]; service != "" && hasAddress(&w.written) && !served[now.place.find(w.id)] {
			d.advise(w.id, "Without its service", "%q and %q may run on different nodes after this change, and clients would then reach no service; put both into one group, or add with = [%[2]s]", w.id, service)
		}
	}
}

// lintWriteAddresses warns of a promotable clone that has addresses, and none that follows its promoted instance.
func (d *decoder) lintWriteAddresses() {
	c := d.out.Policy
	tops, followed := topResources(c), map[*policy.Resource]bool{}
	var pairs [][2]*policy.Resource // what refers to a resource, and that one
	for _, con := range c.Constraints {
		if o := con.Order; o != nil && o.FirstAction == policy.TaskPromote {
			pairs = slices.Insert(pairs, 0, [2]*policy.Resource{tops[o.Then], tops[o.First]})
		}
		k := con.Colocation
		if k == nil {
			continue
		}
		pairs = append(pairs, [2]*policy.Resource{tops[k.Resource], tops[k.With]})
		for _, set := range append([]policy.ResourceSet{{Role: k.WithRole, Resources: []string{k.With}}, {Role: k.ResourceRole, Resources: []string{k.Resource}}}, k.Sets...) {
			for _, name := range set.Resources {
				followed[tops[name]] = followed[tops[name]] || set.Role == "Promoted" || set.Role == "Master"
			}
		}
	}
	for _, pair := range pairs {
		if address, clone := pair[0], pair[1]; address != nil && clone != nil && static.True(clone.Meta, "promotable") && !followed[clone] && hasAddress(address) {
			followed[clone] = true // once is enough
			d.advise(address.ID, "No address for the primary", "%q may run beside a replica of %q, where clients cannot write; if it is meant for the primary, write with = [%[2]s.Promoted]", address.ID, clone.ID)
		}
	}
}

func hasAddress(top *policy.Resource) bool {
	return slices.ContainsFunc(static.Primitives(*top), func(r policy.Resource) bool { return r.Type == "vip" || r.Type == "IPaddr2" })
}

// topResources are the outermost resources, by their own names and those of their primitives.
func topResources(c *policy.Config) map[string]*policy.Resource {
	tops := map[string]*policy.Resource{}
	for i := range c.Resources {
		top := &c.Resources[i]
		tops[top.ID] = top
		for _, r := range static.Primitives(*top) {
			tops[r.ID] = top
		}
	}
	return tops
}
