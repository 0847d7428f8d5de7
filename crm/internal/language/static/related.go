package static

import (
	"strings"

	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/policy"
)

// Sets divides resources into disjoint sets.
type Sets struct {
	parent map[string]string
	tags   map[string][]string // a constraint on a template applies to its resources, as with a tag
}

// Related returns the sets of resources that groups, clones, colocations and orders tie together. positive leaves out the
// colocations that keep resources apart.
func Related(c *policy.Config, positive bool) Sets {
	s := Sets{map[string]string{}, map[string][]string{}}
	for i := range c.Resources {
		for r := range Parts(&c.Resources[i]) {
			if s.join(c.Resources[i].ID, r.ID); r.Template != "" {
				s.tags[r.Template] = append(s.tags[r.Template], r.ID)
			}
		}
	}
	for _, tag := range c.Tags {
		s.tags[tag.ID] = tag.Members
	}
	for _, k := range c.Constraints {
		switch {
		case k.Colocation != nil && positive && strings.HasPrefix(k.Colocation.Score, "-"):
		case k.Colocation != nil:
			s.Join(append(SetNames(k.Colocation.Sets), k.Colocation.Resource, k.Colocation.With))
		case k.Order != nil:
			s.Join(append(SetNames(k.Order.Sets), k.Order.First, k.Order.Then))
		}
	}
	return s
}

// SetNames lists the members of a constraint's resource sets.
func SetNames(sets []policy.ResourceSet) []string {
	return lists.FlatMap(sets, func(s policy.ResourceSet) []string { return s.Resources })
}

// Join merges the sets of some resources, tags and templates. It skips empty names.
func (s Sets) Join(names []string) {
	first := ""
	for _, name := range names {
		if name == "" {
			continue
		}
		if first == "" {
			first = name
		}
		s.join(first, name)
		for _, member := range s.tags[name] {
			s.join(first, member)
		}
	}
}

// Find returns the member that stands for a resource's set.
func (s Sets) Find(name string) string {
	for s.parent[name] != "" {
		name = s.parent[name]
	}
	return name
}

// Members returns a resource's set.
func (s Sets) Members(resource string) map[string]bool {
	set := s.Find(resource)
	out := map[string]bool{set: true}
	for name := range s.parent {
		if s.Find(name) == set {
			out[name] = true
		}
	}
	return out
}

func (s Sets) join(a, b string) {
	if a, b = s.Find(a), s.Find(b); a != b {
		s.parent[b] = a
	}
}
