package policy

import (
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/internal/mapkeys"
)

// amounts are how much a node has left, or a resource needs, of each thing in
// model.amountNames.
type amounts []amount

type amount struct {
	value int
	given bool
}

// of is an amount by the index of its name.
func (a amounts) of(i int) int {
	if i < len(a) {
		return a[i].value
	}
	return 0
}

func (a *amounts) add(i, value int) {
	for len(*a) <= i {
		*a = append(*a, amount{})
	}
	(*a)[i].value += value
	(*a)[i].given = true
}

// fillUtilization reads utilization sets; names ignore case. What is given
// already stays.
func (m *model) fillUtilization(to *amounts, sets []NVSet) {
	if len(sets) == 0 {
		return
	}
	table := map[string]string{}
	m.fill(table, utilizationSets, sets, "", &ruleContext{})
	for _, name := range mapkeys.Sorted(table) {
		i := m.amountIndex(strings.ToLower(name))
		if i >= len(*to) || !(*to)[i].given {
			v, _ := parseInt(table[name])
			to.add(i, int(min(max(v, -maxInt32-1), maxInt32)))
		}
	}
}

func (m *model) amountIndex(name string) int {
	i := slices.Index(m.amountNames, name)
	if i < 0 {
		i = len(m.amountNames)
		m.amountNames = append(m.amountNames, name)
	}
	return i
}

// charge gives (sign 1) or takes (-1) what a resource uses of a node.
func (m *model) charge(n *node, r *resource, sign int) {
	for i, u := range r.utilization {
		if u.given {
			n.utilization.add(i, sign*u.value)
		}
	}
}

// compareCapacity is negative if a has more left than b.
func compareCapacity(a, b *node) int {
	result := 0
	for i := range max(len(a.utilization), len(b.utilization)) {
		switch x, y := a.utilization.of(i), b.utilization.of(i); {
		case x > y:
			result--
		case x < y:
			result++
		}
	}
	return result
}

func enough(n *node, need amounts) bool {
	for i, u := range need {
		if u.given && u.value > n.utilization.of(i) {
			return false
		}
	}
	return true
}

// banInsufficient forbids nodes without room for the resource and what must be
// with it. If no node has that room, the most capable one is returned.
func (m *model) banInsufficient(r *resource) *node {
	if m.opt.placement == "default" {
		return nil
	}
	need := m.neededWith(r)
	any := false
	for _, n := range m.nodes {
		any = any || r.allowed.at(n).usable(n) && enough(n, need)
	}
	var best *node
	if !any {
		need = r.utilization
	}
	for _, n := range m.nodes {
		if !r.allowed.at(n).usable(n) {
			continue
		}
		if !any && (best == nil || compareCapacity(n, best) < 0) {
			best = n
		}
		if !enough(n, need) {
			m.apply(r, n, -infinity)
		}
	}
	return best
}

// neededWith is what a resource needs together with all that must be with it.
func (m *model) neededWith(r *resource) amounts {
	if r.parent == nil && len(r.thisWith) == 0 && len(r.withThis) == 0 {
		return r.utilization
	}
	set := m.colocatedSet(r)
	var need amounts
	for _, x := range set {
		m.addNeed(&need, x, set)
	}
	return need
}

// colocatedSet finds everything that must be on the node of r.
func (m *model) colocatedSet(r *resource) []*resource {
	set := m.colocated[:0]
	defer func() { m.colocated = set }()
	var collect func(x *resource)
	collect = func(x *resource) {
		if x.kind == Group && (x.colocated || x.top.isClone()) {
			if slices.Contains(set, x) {
				return
			}
			set = append(set, x)
			for _, c := range x.children {
				collect(c)
			}
			return
		}
		if slices.Contains(set, x) {
			return
		}
		set = append(set, x)
		for _, c := range m.thisWithOf(x) {
			if c.primary != r && c.score >= infinity && m.affects(x, c.primary, c, true) == locationEffect {
				collect(c.primary)
			}
		}
		for _, c := range m.withThisOf(x) {
			if c.dependent != r && !(x.isClone() && !c.dependent.isClone()) && c.score >= infinity &&
				m.affects(c.dependent, x, c, true) == locationEffect {
				collect(c.dependent)
			}
		}
	}
	collect(r)
	return set
}

// addNeed adds what a resource of the set still needs.
func (m *model) addNeed(need *amounts, x *resource, set []*resource) {
	if !x.unassigned {
		return
	}
	m.addOwnNeed(need, x, set)
}

func (m *model) addOwnNeed(need *amounts, x *resource, set []*resource) {
	switch x.kind {
	case Primitive:
		for i, u := range x.utilization {
			if u.given {
				need.add(i, u.value)
			}
		}
	case Group:
		for _, c := range x.children {
			if c.unassigned && !slices.Contains(set, c) {
				m.addOwnNeed(need, c, set)
			}
			if !x.colocated && !x.top.isClone() {
				break
			}
		}
	case Clone:
		m.addCloneNeed(need, x, set)
	case Bundle:
		if len(x.bundle.replicas) > 0 {
			m.addOwnNeed(need, x.bundle.replicas[0].container, set)
		}
	}
}

func (m *model) addCloneNeed(need *amounts, x *resource, set []*resource) {
	for _, c := range x.children {
		if slices.Contains(set, c) {
			return
		}
	}
	for _, c := range x.children {
		if c.kind != Group {
			continue
		}
		for _, member := range c.children {
			if slices.Contains(set, member) {
				m.addOwnNeed(need, c, set)
				return
			}
		}
	}
	if len(x.children) > 0 {
		m.addOwnNeed(need, x.children[0], set)
	}
}
