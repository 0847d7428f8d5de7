package control

import (
	"strings"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// relations groups resources that can depend on each other: members of one
// collective, and what constraints tie together. Resources of different groups
// never wait for each other.
type relations struct {
	// capacity ties together what shares the nodes' capacity: where one of them goes
	// depends on where the others are.
	capacity bool
	// positive leaves out the colocations that keep resources apart.
	positive bool

	config   *policy.Config // that was set last
	removed  *state.Remains // the first of those that it was built with
	parent   map[string]string
	directed *dependence // made when it is first needed
}

// of names the set to which a resource instance belongs, what was removed included.
func (r *relations) of(s *state.State, instance string) string {
	var removed *state.Remains
	if len(s.Removed) > 0 {
		removed = &s.Removed[0]
	}
	if r.config != s.Config.Policy || r.removed != removed {
		r.config, r.removed = s.Config.Policy, removed
		r.build(s.InForce())
	}
	return r.find(state.BaseName(instance))
}

func (r *relations) build(c *policy.Config) {
	r.parent, r.directed = map[string]string{}, nil
	var walk func(list []policy.Resource, top string)
	walk = func(list []policy.Resource, top string) {
		for i := range list {
			name := top
			if name == "" {
				name = list[i].ID
			}
			r.join(name, list[i].ID)
			walk(list[i].Children, name)
		}
	}
	walk(c.Resources, "")
	if r.capacity {
		r.joinAll(measured(c.Resources), nil)
	}
	tags := map[string][]string{}
	for _, tag := range c.Tags {
		tags[tag.ID] = tag.Members
	}
	for _, k := range c.Constraints {
		var names []string
		switch {
		case k.Colocation != nil && r.positive && strings.HasPrefix(k.Colocation.Score, "-"):
		case k.Colocation != nil:
			names = append(setNames(k.Colocation.Sets), k.Colocation.Resource, k.Colocation.With)
		case k.Order != nil:
			names = append(setNames(k.Order.Sets), k.Order.First, k.Order.Then)
		}
		r.joinAll(names, tags)
	}
}

func setNames(sets []policy.ResourceSet) []string {
	var names []string
	for _, s := range sets {
		names = append(names, s.Resources...)
	}
	return names
}

func (r *relations) joinAll(names []string, tags map[string][]string) {
	first := ""
	for _, name := range names {
		if name == "" {
			continue
		}
		if first == "" {
			first = name
		}
		r.join(first, name)
		for _, member := range tags[name] {
			r.join(first, member)
		}
	}
}

func (r *relations) find(name string) string {
	for r.parent[name] != "" && r.parent[name] != name {
		name = r.parent[name]
	}
	return name
}

func (r *relations) join(a, b string) {
	if a, b = r.find(a), r.find(b); a != b {
		r.parent[b] = a
	}
}

// measured are the resources with a utilization.
func measured(list []policy.Resource) []string {
	var names []string
	for i := range list {
		if len(list[i].Utilization) > 0 {
			names = append(names, list[i].ID)
		}
		names = append(names, measured(list[i].Children)...)
	}
	return names
}

// Related returns the primitives and collectives that a group, clone or constraint ties to a
// resource, directly or not, and the resource itself.
func Related(s *state.State, resource string) map[string]bool {
	var r relations
	set := r.of(s, resource)
	out := map[string]bool{state.BaseName(resource): true}
	for name := range r.parent {
		if r.find(name) == set {
			out[name] = true
		}
	}
	out[set] = true
	return out
}
