package state

import (
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/crm/state/internal/tree"
	"github.com/holdfast-ha/holdfast/policy"
)

// A group places each member with the one before it. A colocation of a member with a later one, or with the
// group, asks for nothing new, but closes a circle: the engine then places the members one by one, and may
// leave them on different nodes, or on none.
//
// Invariant: the engine is not told of such a colocation.

// withoutCircles returns a configuration's constraints without those.
func withoutCircles(c *policy.Config) []policy.Constraint {
	if !slices.ContainsFunc(c.Constraints, func(k policy.Constraint) bool { return k.Colocation != nil }) {
		return c.Constraints
	}
	type place struct {
		group *policy.Resource
		index int
	}
	view, places := static.Read(c), map[string]place{}
	tree.Each(c.Resources, func(g *policy.Resource) {
		if g.Kind != policy.Group || view.Meta(g, "collocated").May(policy.IsFalse) {
			return
		}
		places[g.ID] = place{g, len(g.Children)}
		for i := range g.Children {
			places[g.Children[i].ID] = place{g, i}
		}
	})
	closes := func(k policy.Constraint) bool {
		w := k.Colocation
		if w == nil || strings.HasPrefix(w.Score, "-") || w.ResourceRole+w.WithRole != "" {
			return false
		}
		of, on := places[w.Resource], places[w.With]
		return of.group != nil && of.group == on.group && (of.index < on.index || w.Resource == of.group.ID)
	}
	if !slices.ContainsFunc(c.Constraints, closes) {
		return c.Constraints
	}
	return slices.DeleteFunc(slices.Clone(c.Constraints), closes)
}
