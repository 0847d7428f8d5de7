package api

import (
	"slices"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// metaAround are all meta-attributes of the text that can hold a resource or a part of it back:
// its own, those of its members, of what it is a member of, of their templates, and the defaults.
func metaAround(c *policy.Config, r *policy.Resource) []policy.NVSet {
	sets := slices.Clone(c.ResourceDefaults)
	for _, related := range relatives(c, r) {
		sets = append(sets, related.Meta...)
		if i := slices.IndexFunc(c.Templates, func(t policy.Resource) bool { return t.ID == related.Template }); i >= 0 {
			sets = append(sets, c.Templates[i].Meta...)
		}
	}
	return sets
}

// relatives are a resource, its members and what it is a member of, the outer ones first.
func relatives(c *policy.Config, r *policy.Resource) []*policy.Resource {
	parts := state.Descendants(r)
	var out []*policy.Resource
	var walk func([]policy.Resource)
	walk = func(list []policy.Resource) {
		for i := range list {
			if other := &list[i]; parts[other.ID] || state.Descendants(other)[r.ID] {
				out = append(out, other)
				walk(other.Children)
			}
		}
	}
	walk(c.Resources)
	return out
}
