package config

import (
	"cmp"
	"slices"

	"github.com/holdfast-ha/holdfast/policy"
)

// lintUnorderedAddresses warns of an address that must run with a clone and has no order with it. A standby
// then stops the service while clients still reach the node.
func (d *decoder) lintUnorderedAddresses() {
	c := d.out.Policy
	tops := map[string]*policy.Resource{}
	for i := range c.Resources {
		top := &c.Resources[i]
		tops[top.ID] = top
		for _, r := range primitives(*top) {
			tops[r.ID] = top
		}
	}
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
		if k == nil || cmp.Or(k.Score, infinity) != infinity {
			continue
		}
		follower, clone := tops[k.Resource], tops[k.With]
		if follower == nil || clone == nil || clone.Kind != policy.Clone || ordered[clone] || truth(clone.Meta, "promotable") {
			continue
		}
		if slices.ContainsFunc(primitives(*follower), func(r policy.Resource) bool { return r.Type == "vip" }) {
			d.advise(follower.ID, "No order", "%q runs with %q and does not wait for it, so clients can reach a node where that has stopped or not started yet; add after = [%[2]s]", follower.ID, k.With)
		}
	}
}
