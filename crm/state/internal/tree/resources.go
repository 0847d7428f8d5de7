package tree

import (
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/policy"
)

// BaseName drops an instance number: "db:0" is an instance of "db".
func BaseName(rsc string) string {
	base, _, _ := strings.Cut(rsc, ":")
	return base
}

// FindResource finds a configured resource of any kind by name, or nil.
func FindResource(c *policy.Config, name string) *policy.Resource {
	return static.Find(c.Resources, name)
}

// Descendants are the names of a resource and of all that it consists of.
func Descendants(r *policy.Resource) map[string]bool {
	all := map[string]bool{}
	for part := range static.Parts(r) {
		all[part.ID] = true
	}
	return all
}

func Index(c *policy.Config) (all map[string]*policy.Resource, tops map[string]string) {
	all, tops = map[string]*policy.Resource{}, map[string]string{}
	for i := range c.Resources {
		Each(c.Resources[i:i+1], func(r *policy.Resource) { all[r.ID], tops[r.ID] = r, c.Resources[i].ID })
	}
	return all, tops
}

// PartNames are a resource and all that it consists of, in their order.
func PartNames(r *policy.Resource) []string {
	var out []string
	for part := range static.Parts(r) {
		out = append(out, part.ID)
	}
	return out
}

// EachPrimitive calls f for each primitive and the top-level resource that it is part
// of. What is in a bundle is the bundle's.
func EachPrimitive(list []policy.Resource, f func(r, top *policy.Resource)) {
	var walk func(r, top *policy.Resource)
	walk = func(r, top *policy.Resource) {
		if r.Kind == policy.Primitive {
			f(r, top)
		}
		for i := range r.Children {
			if r.Kind != policy.Bundle {
				walk(&r.Children[i], top)
			}
		}
	}
	for i := range list {
		walk(&list[i], &list[i])
	}
}

// ConstraintNames maps each resource to the name that constraints use for it: the clone's name for
// anything inside a clone.
func ConstraintNames(list []policy.Resource) map[string]string {
	out := map[string]string{}
	for i := range list {
		Each(list[i:i+1], func(r *policy.Resource) {
			out[r.ID] = r.ID
			if list[i].Kind == policy.Clone {
				out[r.ID] = list[i].ID
			}
		})
	}
	return out
}

func Each(list []policy.Resource, f func(r *policy.Resource)) {
	for r := range static.All(list) {
		f(r)
	}
}

// EachResource calls f for all resources of a configuration, with their parts.
func EachResource(c *policy.Config, f func(r *policy.Resource)) {
	if c != nil {
		Each(c.Resources, f)
	}
}
