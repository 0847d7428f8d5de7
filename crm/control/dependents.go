package control

import (
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// dependence says which way related resources depend on each other. A group or clone counts as one. Only a
// positive colocation and an order of starts and promotions point one way; any other constraint points both ways.
type dependence struct {
	tops      map[string]*policy.Resource
	followers map[string][]string // by top-level resource
}

func dependenceOf(c *policy.Config) *dependence {
	d := &dependence{tops: topsOf(c), followers: map[string][]string{}}
	tags := map[string][]string{}
	for _, tag := range c.Tags {
		tags[tag.ID] = tag.Members
	}
	follows := func(then, first string) {
		for _, a := range append(slices.Clip(tags[first]), first) {
			for _, b := range append(slices.Clip(tags[then]), then) {
				d.followers[d.top(a)] = append(d.followers[d.top(a)], d.top(b))
			}
		}
	}
	forward := func(task string) bool { return task == "" || task == policy.TaskStart || task == policy.TaskPromote }
	for _, k := range c.Constraints {
		var names []string
		switch o, with := k.Order, k.Colocation; {
		case with != nil && len(with.Sets) == 0 && !strings.HasPrefix(with.Score, "-"):
			follows(with.Resource, with.With)
		case o != nil && len(o.Sets) == 0 && o.Kind != "Serialize" && forward(o.FirstAction) && forward(o.ThenAction):
			follows(o.Then, o.First)
		case with != nil:
			names = append(setNames(with.Sets), with.Resource, with.With)
		case o != nil:
			names = append(setNames(o.Sets), o.First, o.Then)
		}
		names = slices.DeleteFunc(names, func(name string) bool { return name == "" })
		for _, name := range names {
			follows(name, names[0])
			follows(names[0], name)
		}
	}
	return d
}

// top is the outermost resource around an instance, or the name itself if it is no resource's.
func (d *dependence) top(instance string) string {
	if top := d.tops[state.BaseName(instance)]; top != nil {
		return top.ID
	}
	return state.BaseName(instance)
}

// mark adds to a set the top-level resource of an instance, and all that depend on it, directly or not.
func (d *dependence) mark(set map[string]bool, instance string) {
	for next := []string{d.top(instance)}; len(next) > 0; next = next[1:] {
		if !set[next[0]] {
			set[next[0]] = true
			next = append(next, d.followers[next[0]]...)
		}
	}
}

// dependence is that of the configuration in force.
func (r *relations) dependence(s *state.State) *dependence {
	if r.of(s, ""); r.directed == nil {
		r.directed = dependenceOf(s.InForce())
	}
	return r.directed
}
