package config

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/change/static"
	"github.com/holdfast-ha/holdfast/policy"
)

// lintOpposed warns of two resources that have to be on one node by one colocation and may not be by
// another. One of the two has no effect, and nobody says which.
func (d *decoder) lintOpposed() {
	type pair struct{ one, other string }
	first := map[pair]policy.Constraint{}
	for _, con := range d.out.Policy.Constraints {
		c := con.Colocation
		if c == nil || c.Resource == "" || c.With == "" || !strings.HasSuffix(cmp.Or(c.Score, static.Infinity), static.Infinity) {
			continue
		}
		p := pair{min(c.Resource+":"+c.ResourceRole, c.With+":"+c.WithRole), max(c.Resource+":"+c.ResourceRole, c.With+":"+c.WithRole)}
		before, known := first[p]
		if !known {
			first[p] = con
			continue
		}
		if strings.HasPrefix(before.Colocation.Score, "-") != strings.HasPrefix(c.Score, "-") {
			d.cautionf(d.lineRange(c.Pos), "Contradiction", "%q and %q say the opposite of %s and %s: only one of them can have an effect", before.Colocation.ID, c.ID, c.Resource, c.With)
		}
	}
}

// lintTorn objects to a colocation that keeps apart what must be on one node. Within a group the engine would
// follow it, whatever its score, and run a server without its disk. Elsewhere it may mean that only one of the two is to run.
func (d *decoder) lintTorn() { d.objectTo(torn) }

func torn(c *policy.Config) []objection {
	groupOf, set := map[string]string{}, map[string]string{} // set is a forest of what must be on one node
	for i := range c.Resources {
		r := &c.Resources[i]
		if r.Kind == policy.Primitive {
			set[r.ID] = r.ID
		}
		g := r
		if r.Kind == policy.Clone && len(r.Children) == 1 {
			g = &r.Children[0]
		}
		if v, _ := static.Value(g.Meta, "collocated"); g.Kind != policy.Group || policy.IsFalse(v) {
			continue
		}
		for _, member := range append(slices.Clip(g.Children), *g) {
			if groupOf[member.ID] = g.ID; g == r {
				set[member.ID] = g.ID
			}
		}
	}
	root := func(name string) string {
		for set[name] != name && set[name] != "" {
			set[name] = set[set[name]]
			name = set[name]
		}
		return name
	}
	direct := map[[2]string]bool{} // of these lintOpposed tells
	for _, k := range c.Constraints {
		if w := k.Colocation; w != nil && strings.TrimPrefix(w.Score, "+") == static.Infinity && w.NodeAttribute == "" && set[w.Resource] != "" && set[w.With] != "" {
			set[root(w.Resource)] = root(w.With)
			direct[[2]string{w.Resource, w.With}], direct[[2]string{w.With, w.Resource}] = true, true
		}
	}
	var out []objection
	for _, k := range c.Constraints {
		w := k.Colocation
		if w == nil || !strings.HasPrefix(w.Score, "-") {
			continue
		}
		names := []string{w.Resource, w.With}
		if len(w.Sets) == 1 && !policy.IsFalse(w.Sets[0].Sequential) {
			names = w.Sets[0].Resources
		}
		inGroup, inSet := map[string]string{}, map[string]string{}
		for _, name := range names {
			o := objection{key: w.ID + " " + name, pos: w.Pos, title: "Contradiction", forcing: true}
			if other := inGroup[groupOf[name]]; other != "" && groupOf[name] != "" {
				o.text = fmt.Sprintf("%q keeps %s and %s apart, and the group %q runs on one node: it would be torn apart", w.ID, other, name, groupOf[name])
				out = append(out, o)
			} else if other := inSet[root(name)]; other != "" && set[name] != "" && w.Score == "-"+static.Infinity && !direct[[2]string{other, name}] {
				o.mild, o.text = true, fmt.Sprintf("%q keeps %s and %s apart, and other colocations tie them to one node: one of them cannot run, or a colocation has no effect", w.ID, other, name)
				out = append(out, o)
			}
			inGroup[groupOf[name]], inSet[root(name)] = name, name
		}
	}
	return out
}
