package decide

import (
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// Relations groups resources that can depend on each other: members of one
// collective, and what constraints tie together. Resources of different groups
// never wait for each other.
type Relations struct {
	// Capacity ties together what shares the nodes' capacity: where one of them goes
	// depends on where the others are.
	Capacity bool
	// Positive leaves out the colocations that keep resources apart.
	Positive bool

	config   *policy.Config // that was set last
	removed  *state.Remains // the first of those that it was built with
	sets     static.Sets
	directed *dependence // made when it is first needed
}

// Of names the set to which a resource instance belongs, what was removed included.
func (r *Relations) Of(s *state.State, instance string) string {
	var removed *state.Remains
	if len(s.Removed) > 0 {
		removed = &s.Removed[0]
	}
	if r.config != s.Config.Policy || r.removed != removed {
		r.config, r.removed = s.Config.Policy, removed
		c := s.InForce()
		if r.sets, r.directed = static.Related(c, r.Positive), nil; r.Capacity {
			r.sets.Join(measured(c.Resources))
		}
	}
	return r.sets.Find(state.BaseName(instance))
}

// measured are the resources with a utilization.
func measured(list []policy.Resource) []string {
	var names []string
	for r := range static.All(list) {
		if len(r.Utilization) > 0 {
			names = append(names, r.ID)
		}
	}
	return names
}

// Related returns the primitives and collectives that a group, clone or constraint ties to a
// resource, directly or not, and the resource itself.
func Related(s *state.State, resource string) map[string]bool {
	return static.Related(s.InForce(), false).Members(state.BaseName(resource))
}

// dependence says which way related resources depend on each other. A group or clone counts as one. Only a
// positive colocation and an order of starts and promotions point one way; any other constraint points both ways.
type dependence struct {
	tops      map[string]*policy.Resource
	followers map[string][]string // by top-level resource
}

func dependenceOf(c *policy.Config) *dependence {
	d := &dependence{tops: TopsOf(c), followers: map[string][]string{}}
	tags := map[string][]string{}
	for _, tag := range c.Tags {
		tags[tag.ID] = tag.Members
	}
	follows := func(then, first string) {
		for _, a := range append(slices.Clip(tags[first]), first) {
			for _, b := range append(slices.Clip(tags[then]), then) {
				d.followers[d.Top(a)] = append(d.followers[d.Top(a)], d.Top(b))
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
			names = append(static.SetNames(with.Sets), with.Resource, with.With)
		case o != nil:
			names = append(static.SetNames(o.Sets), o.First, o.Then)
		}
		names = slices.DeleteFunc(names, func(name string) bool { return name == "" })
		for _, name := range names {
			follows(name, names[0])
			follows(names[0], name)
		}
	}
	return d
}

// Top is the outermost resource around an instance, or the name itself if it is no resource's.
func (d *dependence) Top(instance string) string {
	if top := d.tops[state.BaseName(instance)]; top != nil {
		return top.ID
	}
	return state.BaseName(instance)
}

// Mark adds to a set the top-level resource of an instance, and all that depend on it, directly or not.
func (d *dependence) Mark(set map[string]bool, instance string) {
	for next := []string{d.Top(instance)}; len(next) > 0; next = next[1:] {
		if !set[next[0]] {
			set[next[0]] = true
			next = append(next, d.followers[next[0]]...)
		}
	}
}

// Dependence is that of the configuration in force.
func (r *Relations) Dependence(s *state.State) *dependence {
	if r.Of(s, ""); r.directed == nil {
		r.directed = dependenceOf(s.InForce())
	}
	return r.directed
}
