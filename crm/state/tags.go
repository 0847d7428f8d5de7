package state

import (
	"slices"

	"github.com/holdfast-ha/holdfast/policy"
)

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
