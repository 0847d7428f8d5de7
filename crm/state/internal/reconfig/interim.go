package reconfig

import (
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/state/internal/tree"
	"github.com/holdfast-ha/holdfast/policy"
)

// removedMark is the set of meta-attributes by which a removed resource is known in
// the configuration in force, and by which it stops.
const removedMark = "removed"

// Removing says whether a resource of the configuration in force is there only to be
// stopped: it was removed, or its name is to be something else's.
func Removing(r *policy.Resource) bool {
	return slices.ContainsFunc(r.Meta, func(set policy.NVSet) bool { return set.ID == removedMark && set.Score == tree.TopScore })
}

// Unmarked is a resource as it was configured, without the order to stop because it was
// removed.
func Unmarked(r policy.Resource) policy.Resource {
	if Removing(&r) {
		r.Meta = slices.DeleteFunc(slices.Clone(r.Meta), func(set policy.NVSet) bool { return set.ID == removedMark && set.Score == tree.TopScore })
	}
	return r
}

// During returns the configuration that counts while removals are under way.
func During(latest *policy.Config, removed []Removal) *policy.Config {
	next := *latest
	x := newInterim(latest, removed)
	next.Resources = x.resources(next.Resources)
	next.Constraints = x.constraints(&next, tree.ConstraintNames(next.Resources))
	return &next
}

// interim puts the remains into the configuration that was set last.
type interim struct {
	latest  *policy.Config
	removed []Removal
	set     map[string]*policy.Resource // what was set last, by name
	gone    map[string]bool
	waits   map[string]int  // top-level resources that wait, and for which of the remains
	later   map[string]bool // constraints that wait
	held    map[string]bool // what the remains speak of: constraints about it are theirs
}

func newInterim(latest *policy.Config, removed []Removal) *interim {
	x := &interim{latest: latest, removed: removed, set: map[string]*policy.Resource{}, gone: map[string]bool{}, waits: map[string]int{}, later: map[string]bool{}, held: map[string]bool{}}
	tree.Each(latest.Resources, func(r *policy.Resource) { x.set[r.ID] = r })
	for i, r := range removed {
		for _, name := range r.Gone {
			x.gone[name] = true
		}
		for _, id := range r.Later {
			x.later[id] = true
		}
		tree.Each(r.Resources, func(r *policy.Resource) { x.held[r.ID] = true })
		for _, name := range r.Waits {
			if _, known := x.waits[name]; !known {
				x.waits[name] = i
			}
			for part := range tree.Descendants(x.set[name]) {
				x.held[part] = true
			}
		}
	}
	return x
}

// resources puts the remains in the place of what waits for them: the order of the
// document decides ties.
func (x *interim) resources(set []policy.Resource) []policy.Resource {
	out := make([]policy.Resource, 0, len(set)+len(x.removed))
	placed := map[int]bool{}
	place := func(i int) {
		if placed[i] {
			return
		}
		placed[i] = true
		for _, r := range x.removed[i].Resources {
			out = append(out, x.asBefore(r))
		}
	}
	for _, r := range set {
		if i, waits := x.waits[r.ID]; waits {
			place(i)
		} else {
			out = append(out, r)
		}
	}
	for i := range x.removed {
		place(i)
	}
	return out
}

// asBefore is a resource in its earlier shape. A member that stays is as it was set
// last.
func (x *interim) asBefore(r policy.Resource) policy.Resource {
	if r.Kind == policy.Primitive {
		switch now := x.set[r.ID]; {
		case x.gone[r.ID]:
			return markRemoved(r)
		case now != nil && now.Kind == policy.Primitive:
			return *now
		}
		return r
	}
	children := make([]policy.Resource, len(r.Children))
	all := len(children) > 0
	for i := range r.Children {
		children[i] = x.asBefore(r.Children[i])
		all = all && Removing(&children[i])
	}
	r.Children = children
	if all {
		return markRemoved(r)
	}
	return r
}

func markRemoved(r policy.Resource) policy.Resource {
	mark := policy.NVSet{ID: removedMark, Pairs: []policy.Pair{{Name: "target-role", Value: "Stopped"}}}
	r.Meta = tree.Overlay(mark, r.Meta)
	return r
}

func (x *interim) constraints(set *policy.Config, there map[string]string) []policy.Constraint {
	out := make([]policy.Constraint, 0, len(set.Constraints))
	for _, c := range set.Constraints {
		if x.later[c.ID()] {
			continue
		}
		if !slices.ContainsFunc(tree.Named(c), func(name string) bool { return x.held[name] || x.set[name] == nil }) {
			out = append(out, c) // most are about something else
			continue
		}
		for _, one := range tree.SpelledOut(c, x.latest, x.set) {
			if own, ok := tree.Restricted(one, func(name string) bool { return !x.held[name] }); ok {
				out = append(out, own)
			}
		}
	}
	known := map[string]bool{} // two of the remains may bring the same
	for _, r := range x.removed {
		for _, c := range r.Constraints {
			key := c.ID() + " " + strings.Join(tree.Named(c), " ")
			if own, ok := tree.Restricted(c, func(name string) bool { return there[name] == name }); ok && !known[key] {
				known[key] = true
				out = append(out, own)
			}
		}
	}
	return out
}
