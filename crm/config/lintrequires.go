package config

import (
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/change/static"
	"github.com/holdfast-ha/holdfast/policy"
)

// lintUnfencedStarts objects to a requires with which a resource starts before its lost node is off. That destroys
// a file system. For anything else it may be meant, and draws a warning.
func (d *decoder) lintUnfencedStarts() {
	if !d.fenced() { // other warnings tell of that
		return
	}
	d.objectTo(func(c *policy.Config) (out []objection) {
		requires, warned := inheritedMeta(c, "requires"), map[string]bool{}
		for _, w := range fullResources(c) {
			v := strings.ToLower(requires[w.id])
			if v != "quorum" && v != "nothing" || w.cloned {
				continue
			}
			text := fmt.Sprintf("with requires = %q, %q starts elsewhere before its lost node is off", v, w.id)
			if writesAlone(w.spec.Class, w.spec.Type, w.params) {
				out = append(out, objection{key: w.id, pos: w.written.Pos, title: "Data at risk", forcing: true, text: text + ": mounted twice, the file system is destroyed"})
			} else if !warned[w.top] {
				out = append(out, objection{pos: w.written.Pos, title: "May run twice", mild: true, text: text + ", and may then run twice"})
			}
			warned[w.top] = true
		}
		return out
	})
}

// inheritedMeta is a meta attribute of each resource: its own, or that of its template, of what it is in, or the default.
func inheritedMeta(c *policy.Config, name string) map[string]string {
	values, templates := map[string]string{}, map[string][]policy.NVSet{}
	for _, t := range c.Templates {
		templates[t.ID] = t.Meta
	}
	var walk func(list []policy.Resource, outer string)
	walk = func(list []policy.Resource, outer string) {
		for _, r := range list {
			v, own := static.Value(slices.Concat(templates[r.Template], r.Meta), name)
			if !own {
				v = outer
			}
			values[r.ID] = v
			walk(r.Children, v)
		}
	}
	common, _ := static.Value(c.ResourceDefaults, name)
	walk(c.Resources, common)
	return values
}
