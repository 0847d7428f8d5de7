package tree

import (
	"slices"

	"github.com/holdfast-ha/holdfast/policy"
)

// sides are the places of a constraint that name one resource.
func sides(c *policy.Constraint) []*string {
	switch {
	case c.Location != nil:
		return []*string{&c.Location.Resource}
	case c.Colocation != nil:
		return []*string{&c.Colocation.Resource, &c.Colocation.With}
	case c.Order != nil:
		return []*string{&c.Order.First, &c.Order.Then}
	case c.Ticket != nil:
		return []*string{&c.Ticket.Resource}
	}
	return nil
}

// Named are the resources that a constraint names. A location that names them by a
// pattern names none.
func Named(c policy.Constraint) []string {
	var out []string
	for _, side := range sides(&c) {
		if *side != "" {
			out = append(out, BaseName(*side))
		}
	}
	for _, set := range c.Sets() {
		for _, name := range set.Resources {
			out = append(out, BaseName(name))
		}
	}
	return out
}

// ownCopy is a constraint of which sides and sets may be changed.
func ownCopy(c policy.Constraint) policy.Constraint {
	switch {
	case c.Location != nil:
		own := *c.Location
		own.Sets = slices.Clone(own.Sets)
		return policy.Constraint{Location: &own}
	case c.Colocation != nil:
		own := *c.Colocation
		own.Sets = slices.Clone(own.Sets)
		return policy.Constraint{Colocation: &own}
	case c.Order != nil:
		own := *c.Order
		own.Sets = slices.Clone(own.Sets)
		return policy.Constraint{Order: &own}
	case c.Ticket != nil:
		own := *c.Ticket
		own.Sets = slices.Clone(own.Sets)
		return policy.Constraint{Ticket: &own}
	}
	return c
}

func setSets(c *policy.Constraint, sets []policy.ResourceSet) {
	switch {
	case c.Location != nil:
		c.Location.Sets = sets
	case c.Colocation != nil:
		c.Colocation.Sets = sets
	case c.Order != nil:
		c.Order.Sets = sets
	case c.Ticket != nil:
		c.Ticket.Sets = sets
	}
}

// Restricted is a constraint without the resources that are not there, or nothing if it
// says nothing without them.
func Restricted(c policy.Constraint, there func(name string) bool) (policy.Constraint, bool) {
	least := 1 // a location or a ticket is about one resource, the others tie two
	if c.Order != nil || c.Colocation != nil {
		least = 2
	}
	sets := c.Sets()
	if len(sets) == 0 {
		return c, !slices.ContainsFunc(Named(c), func(name string) bool { return !there(name) })
	}
	var kept []policy.ResourceSet
	count := 0
	for _, set := range sets {
		set.Resources = slices.DeleteFunc(slices.Clone(set.Resources), func(name string) bool { return !there(BaseName(name)) })
		if len(set.Resources) > 0 {
			kept = append(kept, set)
			count += len(set.Resources)
		}
	}
	c = ownCopy(c)
	setSets(&c, kept)
	return c, count >= least
}

// Renamed is a constraint with other names for its resources.
func Renamed(c policy.Constraint, names map[string]string) policy.Constraint {
	if !slices.ContainsFunc(Named(c), func(name string) bool { return names[name] != name }) {
		return c
	}
	c = ownCopy(c)
	for _, side := range sides(&c) {
		if name := names[BaseName(*side)]; name != "" {
			*side = name
		}
	}
	sets := c.Sets()
	for i := range sets {
		sets[i].Resources = slices.Clone(sets[i].Resources)
		for j, name := range sets[i].Resources {
			sets[i].Resources[j] = names[BaseName(name)]
		}
	}
	return c
}

// SpelledOut names the resources themselves where a constraint names a tag, a template
// or another constraint's set: those may be gone or mean something else by the time
// that it counts. resources are those of the configuration, by name.
func SpelledOut(c policy.Constraint, in *policy.Config, resources map[string]*policy.Resource) []policy.Constraint {
	if sets := c.Sets(); len(sets) > 0 {
		c = ownCopy(c)
		own := slices.Clone(sets)
		for i := range own {
			if own[i].IDRef != "" {
				own[i] = findSet(in, own[i].IDRef)
			}
			var names []string
			for _, name := range own[i].Resources {
				names = append(names, membersOf(in, resources, name)...)
			}
			own[i].Resources = names
		}
		setSets(&c, own)
		return []policy.Constraint{c}
	}
	out := []policy.Constraint{c}
	for i, side := range sides(&c) {
		members := membersOf(in, resources, *side)
		if *side == "" || len(members) == 1 && members[0] == *side {
			continue
		}
		var each []policy.Constraint
		for _, one := range out {
			for _, name := range members {
				own := ownCopy(one)
				*sides(&own)[i] = name
				each = append(each, own)
			}
		}
		out = each
	}
	return out
}

func findSet(c *policy.Config, id string) policy.ResourceSet {
	for _, k := range c.Constraints {
		for _, set := range k.Sets() {
			if set.ID == id {
				return set
			}
		}
	}
	return policy.ResourceSet{}
}

// membersOf are the resources for which a name stands: itself, or those of a tag or of
// a template.
func membersOf(c *policy.Config, resources map[string]*policy.Resource, name string) []string {
	if resources[BaseName(name)] != nil {
		return []string{name}
	}
	var out []string
	EachPrimitive(c.Resources, func(r *policy.Resource, _ *policy.Resource) {
		if r.Template == name {
			out = append(out, r.ID)
		}
	})
	for _, tag := range c.Tags {
		if tag.ID == name && len(out) == 0 {
			out = slices.Clone(tag.Members)
		}
	}
	return out
}

// ExpandTags replaces each tag that has resources by these. Each name is returned once.
func ExpandTags(c *policy.Config, names []string) []string {
	var out []string
	for _, name := range names {
		var members []string
		if i := slices.IndexFunc(c.Tags, func(t policy.Tag) bool { return t.ID == name }); i >= 0 {
			members = slices.DeleteFunc(slices.Clone(c.Tags[i].Members), func(id string) bool { return FindResource(c, id) == nil })
		}
		if len(members) == 0 {
			members = []string{name}
		}
		for _, id := range members {
			if !slices.Contains(out, id) {
				out = append(out, id)
			}
		}
	}
	return out
}
