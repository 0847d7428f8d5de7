package state

import (
	"regexp"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/policy"
)

// placeDevices are constraints by which fence devices may run on every node of an opt-in
// cluster (symmetric-cluster = false), in which a resource may only run where a location
// allows it. A device that no location names would run nowhere and protect nobody, and
// nothing could start for that reason. Where a location allows one somewhere, it counts alone;
// bans count in any case.
func placeDevices(c *policy.Config) []policy.Constraint {
	if !policy.IsFalse(Option(c, "symmetric-cluster")) {
		return nil
	}
	var out []policy.Constraint
	for i := range c.Resources {
		r := &c.Resources[i]
		if r.Class != "stonith" || slices.ContainsFunc(c.Constraints, func(k policy.Constraint) bool { return locates(c, k, r.ID) }) {
			continue
		}
		for _, n := range c.Nodes {
			out = append(out, policy.Constraint{Location: &policy.Location{ID: r.ID + "-may-run-on-" + n.Name, Resource: r.ID, Node: n.Name, Score: "0"}})
		}
	}
	return out
}

// locates says whether a constraint is a location that may allow a resource somewhere: by its
// name, a tag of it, or a pattern.
func locates(c *policy.Config, k policy.Constraint, name string) bool {
	if k.Location == nil || strings.HasPrefix(k.Location.Score, "-") {
		return false
	}
	names := named(k)
	if pattern, inverted := strings.CutPrefix(k.Location.Pattern, "!"); k.Location.Pattern != "" {
		re, err := regexp.CompilePOSIX(pattern)
		return err != nil || re.MatchString(name) != inverted
	}
	return slices.Contains(names, name) ||
		slices.ContainsFunc(c.Tags, func(t policy.Tag) bool { return slices.Contains(names, t.ID) && slices.Contains(t.Members, name) })
}
