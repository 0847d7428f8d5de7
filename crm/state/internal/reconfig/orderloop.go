package reconfig

import (
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/state/internal/tree"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// startOrder is the graph of start orderings. A primitive is one vertex; a collective has a
// begin and an end vertex, with its members in between.
type startOrder map[string][]startsBefore

type startsBefore struct {
	then string
	why  orderedBy
}

// orderedBy is what asks for an order: a top-level resource for that of its members, or
// a constraint; or, where remains is not 0, one of the remains, counted from 1.
type orderedBy struct {
	resource, constraint string
	remains              int
}

func (g startOrder) add(first, then string, why orderedBy) {
	g[first] = append(g[first], startsBefore{then, why})
}

func begins(r *policy.Resource) string {
	if r.Kind == policy.Primitive {
		return r.ID
	}
	return "begin " + r.ID
}

func ends(r *policy.Resource) string {
	if r.Kind == policy.Primitive {
		return r.ID
	}
	return "end " + r.ID
}

// addResource adds what a collective asks of its members.
func (g startOrder) addResource(r *policy.Resource, why orderedBy) {
	for i := range r.Children {
		child := &r.Children[i]
		g.add(begins(r), begins(child), why)
		g.add(ends(child), ends(r), why)
		if i > 0 && r.Kind == policy.Group {
			g.add(ends(&r.Children[i-1]), begins(child), why)
		}
		g.addResource(child, why)
	}
}

// addConstraint adds an order. Orders after a stop or demotion, and serializing ones,
// create no start dependency and are skipped.
func (g startOrder) addConstraint(o *policy.Order, find func(name string) *policy.Resource, why orderedBy) {
	if o == nil || o.Kind == "Serialize" || strings.EqualFold(o.FirstAction, policy.TaskStop) || strings.EqualFold(o.FirstAction, policy.TaskDemote) {
		return
	}
	sets := o.Sets
	if len(sets) == 0 {
		sets = []policy.ResourceSet{{Resources: []string{o.First}}, {Resources: []string{o.Then}}}
	}
	hub := fmt.Sprintf("%s %d %s", o.ID, why.remains, o.First+o.Then)
	for i, set := range sets {
		for j, name := range set.Resources {
			r := find(tree.BaseName(name))
			if r == nil {
				continue
			}
			g.add(fmt.Sprintf("%s after set %d", hub, i-1), begins(r), why)
			g.add(ends(r), fmt.Sprintf("%s after set %d", hub, i), why)
			if before := find(tree.BaseName(set.Resources[max(j-1, 0)])); j > 0 && before != nil && !policy.IsFalse(set.Sequential) {
				g.add(ends(before), begins(r), why)
			}
		}
	}
}

// loop returns the sources of the edges of one cycle, or nil.
func (g startOrder) loop() []orderedBy {
	const open, done = 1, 2
	seen := map[string]int{}
	var path []startsBefore
	var follow func(at string) []orderedBy
	follow = func(at string) []orderedBy {
		seen[at] = open
		for _, e := range g[at] {
			path = append(path, e)
			switch seen[e.then] {
			case open:
				var all []orderedBy
				for i, p := range slices.Backward(path) {
					all = append(all, p.why)
					if i == 0 || path[i-1].then == e.then {
						break
					}
				}
				return all
			case 0:
				if all := follow(e.then); all != nil {
					return all
				}
			}
			path = path[:len(path)-1]
		}
		seen[at] = done
		return nil
	}
	for _, at := range mapkeys.Sorted(g) {
		if seen[at] == 0 {
			if all := follow(at); all != nil {
				return all
			}
		}
	}
	return nil
}
