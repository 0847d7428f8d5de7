package control

import (
	"cmp"
	"slices"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// deed is a start or a stop of a resource.
type deed struct{ task, resource string }

// behindClones returns the starts and stops that are ordered after the start or stop of a clone of which
// an instance is in the middle of it. The engine counts that as done, so a new decision lacks the order
// that the last one had. Clones that follow a clone are left out: they may be interleaved.
func behindClones(s *state.State) map[deed]bool {
	flying := map[deed]bool{}
	for _, op := range s.Pending {
		if task := op.Action.Task; task == policy.TaskStart || task == policy.TaskStop {
			flying[deed{task, state.BaseName(op.Action.Resource)}] = true
		}
	}
	if len(flying) == 0 {
		return nil
	}
	c := s.Config.Policy
	awaited, single := map[deed]bool{}, map[string]*policy.Resource{}
	for i := range c.Resources {
		switch top := &c.Resources[i]; top.Kind {
		case policy.Clone:
			for part := range state.Descendants(top) {
				for _, task := range []string{policy.TaskStart, policy.TaskStop} {
					if flying[deed{task, part}] && !hasMinimum(top) {
						awaited[deed{task, top.ID}] = true
					}
				}
			}
		case policy.Group, policy.Primitive:
			single[top.ID] = top
			for j := range top.Children {
				single[top.Children[j].ID] = &top.Children[j]
			}
		}
	}
	held := map[deed]bool{}
	for _, k := range c.Constraints {
		o := k.Order
		if o == nil || o.FirstInstance != "" || cmp.Or(o.RequireAll, "true") != "true" {
			continue
		}
		if first := cmp.Or(o.FirstAction, policy.TaskStart); awaited[deed{first, o.First}] {
			for part := range state.Descendants(single[o.Then]) {
				held[deed{cmp.Or(o.ThenAction, first), part}] = true
			}
		}
	}
	return held
}

// hasMinimum reports whether some instances of a clone are enough for what is ordered after it.
func hasMinimum(clone *policy.Resource) bool {
	return slices.ContainsFunc(clone.Meta, func(set policy.NVSet) bool {
		return slices.ContainsFunc(set.Pairs, func(p policy.Pair) bool { return p.Name == "clone-min" && p.Value != "0" })
	})
}
