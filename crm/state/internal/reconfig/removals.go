package reconfig

import (
	"fmt"
	"iter"
	"slices"

	"github.com/holdfast-ha/holdfast/crm/state/internal/tree"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// remains returns one removal for each set that loses a primitive, in the order of the old document.
func (p *configDiff) remains() []Removal {
	var out []Removal
	at := map[string]int{} // by set
	tree.EachPrimitive(p.old.Resources, func(r, top *policy.Resource) {
		set := p.find(before + top.ID)
		if !p.gone[r.ID] {
			return
		}
		if _, known := at[set]; !known {
			at[set] = len(out)
			out = append(out, Removal{})
		}
		out[at[set]].Gone = append(out[at[set]].Gone, r.ID)
	})
	for i := range p.old.Resources {
		if n, ok := at[p.find(before+p.old.Resources[i].ID)]; ok {
			out[n].Resources = append(out[n].Resources, p.asItRan(p.old.Resources[i]))
		}
	}
	for i := range p.next.Resources {
		if n, ok := at[p.find(after+p.next.Resources[i].ID)]; ok {
			out[n].Waits = append(out[n].Waits, p.next.Resources[i].ID)
		}
	}
	for n := range out {
		p.addNewcomers(&out[n])
		out[n].Constraints = p.earlier(&out[n])
	}
	for _, id := range mapkeys.Sorted(p.later) {
		n := at[p.find(before+p.later[id])]
		out[n].Later = append(out[n].Later, id)
	}
	return out
}

// addNewcomers lets what was not there before wait for what it is tied to: a new
// database does not start without its file system.
func (p *configDiff) addNewcomers(r *Removal) {
	waits := lists.Set(r.Waits)
	for more := len(waits) > 0; more; {
		more = false
		for _, ties := range p.ties {
			if !slices.ContainsFunc(ties, func(top string) bool { return waits[top] }) {
				continue
			}
			for _, top := range ties {
				if !waits[top] && p.isNew(top) {
					waits[top], more = true, true
					r.Waits = append(r.Waits, top)
				}
			}
		}
	}
}

// tied returns, for each order and colocation of the next configuration, the top-level
// resources that it ties together.
func (p *configDiff) tied() [][]string {
	var out [][]string
	for _, c := range p.next.Constraints {
		if c.Order == nil && c.Colocation == nil {
			continue
		}
		var tops []string
		for _, one := range tree.SpelledOut(c, p.next, p.nexts) {
			for _, name := range tree.Named(one) {
				if top := p.nextTop[name]; top != "" && !slices.Contains(tops, top) {
					tops = append(tops, top)
				}
			}
		}
		out = append(out, tops)
	}
	return out
}

// isNew says whether nothing of a top-level resource was there before.
func (p *configDiff) isNew(top string) bool {
	for name := range tree.Descendants(p.nexts[top]) {
		if _, was := p.oldTop[name]; was {
			return false
		}
	}
	return true
}

// earlier returns the old constraints that stay in force with the remains. A removed
// resource keeps only its orderings, so resources that are not ordered after it keep
// running.
func (p *configDiff) earlier(r *Removal) []policy.Constraint {
	mine := map[string]bool{}
	for i := range r.Resources {
		for name := range tree.Descendants(&r.Resources[i]) {
			mine[name] = true
		}
	}
	stays := func(name string) bool { return !mine[name] || !p.wholly(p.olds[name]) }
	stands := func(name string) bool { return !isDevice(p.olds[name]) } // nothing depends on a fence device
	var out []policy.Constraint
	for _, c := range p.old.Constraints {
		for _, one := range p.earlierForm(c) {
			if !slices.ContainsFunc(tree.Named(one), func(name string) bool { return mine[name] }) || readsAbandoned(one, p.stillRead) {
				continue
			}
			counts := stays
			if one.Order != nil {
				counts = stands
			}
			if one, ok := tree.Restricted(one, counts); ok {
				out = append(out, one)
			}
		}
	}
	return out
}

func isDevice(r *policy.Resource) bool { return r != nil && r.Class == "stonith" }

// wholly reports whether all primitives of a resource are removed.
func (p *configDiff) wholly(r *policy.Resource) bool {
	all := r != nil && r.Kind != policy.Bundle
	if all {
		tree.EachPrimitive([]policy.Resource{*r}, func(part, _ *policy.Resource) { all = all && p.gone[part.ID] })
	}
	return all
}

// contradicts looks for a new ordering that reverses one kept in the remains, which would
// deadlock. It defers that ordering, or the group that implies it, and reports whether it
// found one. Remains end one by one, so subsets of them are checked too.
func (p *configDiff) contradicts(all []Removal) bool {
	for left := range subsets(len(all)) {
		if p.holdBack(all, p.startsWith(all, left).loop()) {
			return true
		}
	}
	return false
}

// subsets yields the non-empty subsets of n items, the full set first. For more than four
// items it yields only the full set and each single item.
func subsets(n int) iter.Seq[func(i int) bool] {
	return func(yield func(func(int) bool) bool) {
		if n > 4 {
			for alone := -1; alone < n; alone++ {
				if !yield(func(i int) bool { return alone < 0 || i == alone }) {
					return
				}
			}
			return
		}
		for set := 1<<n - 1; set > 0; set-- {
			if !yield(func(i int) bool { return set&(1<<i) != 0 }) {
				return
			}
		}
	}
}

// startsWith returns the start order while some of the remains are left.
func (p *configDiff) startsWith(all []Removal, left func(i int) bool) startOrder {
	g, waits := startOrder{}, map[string]bool{}
	for i, r := range all {
		if !left(i) {
			continue
		}
		for j := range r.Resources {
			g.addResource(&r.Resources[j], orderedBy{remains: i + 1})
		}
		for _, c := range r.Constraints {
			g.addConstraint(c.Order, func(name string) *policy.Resource { return p.olds[name] }, orderedBy{remains: i + 1})
		}
		for _, name := range r.Waits {
			waits[name] = true
		}
	}
	for i := range p.next.Resources {
		if r := &p.next.Resources[i]; !waits[r.ID] {
			g.addResource(r, orderedBy{resource: r.ID})
		}
	}
	there := func(name string) *policy.Resource {
		if waits[p.nextTop[name]] {
			return nil
		}
		return p.nexts[name]
	}
	for _, c := range p.next.Constraints {
		if c.Order != nil && p.later[c.ID()] == "" {
			for _, one := range tree.SpelledOut(c, p.next, p.nexts) {
				g.addConstraint(one.Order, there, orderedBy{constraint: c.ID()})
			}
		}
	}
	return g
}

// holdBack defers one new constraint or group of an ordering cycle, and reports whether it
// found one.
func (p *configDiff) holdBack(all []Removal, circle []orderedBy) bool {
	old := ""
	for _, why := range circle {
		if why.remains > 0 {
			old = all[why.remains-1].Resources[0].ID
		}
	}
	if old == "" {
		return false // it is in the next configuration by itself
	}
	for _, why := range circle {
		switch {
		case why.constraint != "" && !p.sameOrder(why.constraint):
			p.later[why.constraint] = old
			return true
		case why.resource != "" && !p.sameMembers(why.resource):
			p.unite(before+old, after+why.resource)
			return true
		}
	}
	return false
}

// sameOrder says whether an order of the next configuration was there before.
func (p *configDiff) sameOrder(id string) bool {
	text := func(c *policy.Config) (all []string) {
		for _, k := range c.Constraints {
			if k.Order != nil && k.Order.ID == id {
				o := *k.Order
				o.Pos, o.Sets = policy.Pos{}, slices.Clone(o.Sets)
				for i := range o.Sets {
					o.Sets[i].Pos = policy.Pos{}
				}
				all = append(all, fmt.Sprintf("%+v", o))
			}
		}
		return all
	}
	return slices.Equal(text(p.old), text(p.next))
}
