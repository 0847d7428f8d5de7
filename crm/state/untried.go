package state

import (
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/policy"
)

// A resource that fails on a node takes along what it is colocated or grouped with. That is right
// for one that has worked. A new one mostly fails for a mistake, and would drag a healthy service
// through all nodes.
//
// Invariant: a resource that was added beside an existing one, and has never run, does not move
// that one by failing.

// Untried is a new primitive that has not run yet.
type Untried struct {
	Resource string `json:"resource"`
	// Tied is the primitive itself, or the group or clone around it: what is tied to the existing
	// resource.
	Tied string `json:"tied"`
}

// untried finds the new primitives of the next configuration that follow existing resources: at
// the end of a group, or by a mandatory colocation.
func untried(last, next *policy.Config) []Untried {
	olds, _ := index(last)
	nexts, _ := index(next)
	var out []Untried
	add := func(tied *policy.Resource) {
		var parts []Untried
		allNew := true
		eachResource([]policy.Resource{*tied}, func(r *policy.Resource) {
			if allNew = allNew && olds[r.ID] == nil; r.Kind == policy.Primitive {
				parts = append(parts, Untried{Resource: r.ID, Tied: tied.ID})
			}
		})
		if allNew {
			out = append(out, parts...)
		}
	}
	eachResource(next.Resources, func(g *policy.Resource) {
		if g.Kind != policy.Group {
			return
		}
		end := len(g.Children)
		for end > 0 && olds[g.Children[end-1].ID] == nil {
			end--
		}
		for i := end; end > 0 && i < len(g.Children); i++ {
			add(&g.Children[i])
		}
	})
	for _, k := range next.Constraints {
		if c := k.Colocation; c != nil && strings.TrimPrefix(c.Score, "+") == "INFINITY" && olds[c.With] != nil && nexts[c.Resource] != nil {
			add(nexts[c.Resource])
		}
	}
	return out
}

// noteUntried adds those of a new configuration, and forgets those that it does not have.
func (t *transition) noteUntried(added []Untried) {
	if len(t.s.Untried)+len(added) == 0 {
		return
	}
	all, _ := index(t.s.Config.Policy)
	t.s.Untried = slices.DeleteFunc(slices.Concat(t.s.Untried, added), func(u Untried) bool { return all[u.Resource] == nil })
}

// tried notes that an instance runs.
func (t *transition) tried(instance string) {
	if is := func(u Untried) bool { return u.Resource == BaseName(instance) }; slices.ContainsFunc(t.s.Untried, is) {
		t.s.Untried = slices.DeleteFunc(slices.Clone(t.s.Untried), is)
	}
}

// failedUntried names what is tied to an existing resource and has failed before it ever ran.
func (s *State) failedUntried() map[string]bool {
	if len(s.Untried) == 0 {
		return nil
	}
	failing := map[string]bool{}
	for _, n := range s.Nodes {
		for instance, h := range n.History {
			if _, hasFailed := h.Records[lastFailureID(instance)]; hasFailed {
				failing[BaseName(instance)] = true
			}
		}
	}
	out := map[string]bool{}
	for _, u := range s.Untried {
		if failing[u.Resource] {
			out[u.Tied] = true
		}
	}
	return out
}

// notCritical gives the named resources critical = false, unless their text says otherwise.
func notCritical(list []policy.Resource, names map[string]bool) []policy.Resource {
	list = slices.Clone(list)
	for i := range list {
		r := &list[i]
		if names[r.ID] {
			r.Meta = append(slices.Clip(r.Meta), policy.NVSet{ID: r.ID + "-untried", Score: "-INFINITY", Pairs: []policy.Pair{{Name: "critical", Value: "false"}}})
		}
		r.Children = notCritical(r.Children, names)
	}
	return list
}
