package config

import (
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/policy"
)

// Show is the canonical HCL of single objects, constraints and options
// included, for a view of the configuration that hides who wrote it where. An
// id that does not exist shows nothing.
func Show(d *Decoded, ids ...string) string {
	cfg := d.Policy
	if cfg == nil {
		return ""
	}
	want := lists.Set(ids)
	part := &Decoded{Cluster: Cluster{Members: d.Cluster.Members}, Policy: &policy.Config{
		Nodes:       lists.Filter(cfg.Nodes, func(n policy.Node) bool { return want[n.Name] }),
		Templates:   lists.Filter(cfg.Templates, func(t policy.Resource) bool { return want[t.ID] }),
		Resources:   lists.Filter(cfg.Resources, func(r policy.Resource) bool { return holds(r, want) }),
		Constraints: lists.Filter(cfg.Constraints, func(c policy.Constraint) bool { return want[c.ID()] }),
		Tags:        lists.Filter(cfg.Tags, func(t policy.Tag) bool { return want[t.ID] }),
		FencingLevels: lists.Filter(cfg.FencingLevels, func(l policy.FenceLevel) bool {
			topology, _, _ := strings.Cut(l.ID, "-level-")
			return want[l.ID] || want[topology]
		}),
	}}
	w := newWriter(part, part.Policy)
	w.names = namesOf(d, cfg)
	return string(w.document(part))
}

// holds says whether a resource or anything inside it is wanted.
func holds(r policy.Resource, want map[string]bool) bool {
	return want[r.ID] || slices.ContainsFunc(r.Children, func(c policy.Resource) bool { return holds(c, want) })
}
