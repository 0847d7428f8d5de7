package lint

import (
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/policy"
)

// ties says which resources have to be on one node, and which start one after the other. Outside of groups it
// does not say which of two starts first: the agent refuses a mount that would hide another.
type ties struct {
	place, order unions
	member       map[string]int     // the position in its group, from 1
	apart        map[[2]string]bool // outermost resources that never share a node
}

func pairOf(a, b string) [2]string { return [2]string{min(a, b), max(a, b)} }

// carries reports whether a resource runs only where a file system is mounted, and after that.
func (t *ties) carries(lower mount, upper *primitive) bool {
	if lower.top == upper.top && t.member[lower.ID] != t.member[upper.ID] {
		return t.member[lower.ID] < t.member[upper.ID]
	}
	return t.order.same(lower.ID, upper.ID) && (lower.cloned || t.place.same(lower.ID, upper.ID))
}

func (c *config) ties() *ties {
	if c.knownTies != nil {
		return c.knownTies
	}
	t := &ties{place: unions{}, order: unions{}, member: map[string]int{}, apart: map[[2]string]bool{}}
	top := map[string]string{}
	for r := range static.All(c.Config.Resources) {
		top[r.ID] = c.tops[r.ID].ID
		for i, child := range r.Children {
			if r.Kind == policy.Group {
				t.member[child.ID] = i + 1
			}
			t.place.join(r.ID, child.ID)
			t.order.join(r.ID, child.ID)
		}
	}
	tags := map[string][]string{}
	for _, tag := range c.Config.Tags {
		tags[tag.ID] = tag.Members
	}
	for _, k := range c.colocations() {
		switch {
		case k.Score == "-"+static.Infinity:
			t.apart[pairOf(top[k.Resource], top[k.With])] = true
		case k.Score == "" || strings.HasSuffix(k.Score, static.Infinity):
			t.place.joinAll(tags, k.Sets, k.Resource, k.With)
		}
	}
	for _, o := range c.orders() {
		if o.Kind != "Optional" && o.Kind != "Serialize" {
			t.order.joinAll(tags, o.Sets, o.First, o.Then)
		}
	}
	c.knownTies = t
	return t
}

// Apart returns a test of whether the second of two primitives may run on another node than the first, and
// on that one alone: it is not cloned, and no group or mandatory colocation ties them.
func Apart(of *policy.Config) func(primitive, other string) bool {
	c := index(Input{Config: of})
	place := c.ties().place
	return func(primitive, other string) bool {
		return (c.byID[other] == nil || !c.byID[other].cloned) && !place.same(primitive, other)
	}
}

// NeverTogether returns a test of whether a mandatory colocation keeps two primitives on different nodes.
func NeverTogether(of *policy.Config) func(a, b string) bool {
	c := index(Input{Config: of})
	apart, top := c.ties().apart, map[string]string{}
	for _, p := range c.primitives {
		top[p.ID] = p.top.ID
	}
	return func(a, b string) bool { return apart[pairOf(top[a], top[b])] }
}

// unions are disjoint sets of names. Each name leads to another of its set, except for the one that stands for the set.
type unions map[string]string

func (u unions) find(name string) string {
	for u[name] != "" {
		if next := u[u[name]]; next != "" {
			u[name] = next // keeps long chains short
		}
		name = u[name]
	}
	return name
}

func (u unions) same(a, b string) bool { return u.find(a) == u.find(b) }

func (u unions) join(a, b string) {
	if a, b = u.find(a), u.find(b); a != b {
		u[b] = a
	}
}

// joinAll joins what a constraint names.
func (u unions) joinAll(tags map[string][]string, sets []policy.ResourceSet, names ...string) {
	for _, s := range sets {
		names = append(names, s.Resources...)
	}
	names = slices.DeleteFunc(names, func(name string) bool { return name == "" })
	for _, name := range names {
		u.join(names[0], name)
		for _, member := range tags[name] {
			u.join(names[0], member)
		}
	}
}
