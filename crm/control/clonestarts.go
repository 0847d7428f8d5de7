package control

import (
	"maps"
	"slices"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// behindCloneStarts returns the resources whose start is ordered after a clone of which an instance
// is being started. The engine counts such an instance as running, so a new decision lacks the order
// that the last one had. Clones that follow a clone are left out: they may be interleaved.
func behindCloneStarts(s *state.State) map[string]bool {
	starting := map[string]bool{}
	for _, op := range s.Pending {
		if op.Action.Task == policy.TaskStart {
			starting[state.BaseName(op.Action.Resource)] = true
		}
	}
	if len(starting) == 0 {
		return nil
	}
	c := s.Config.Policy
	awaited, single := map[string]bool{}, map[string]*policy.Resource{}
	for i := range c.Resources {
		switch top := &c.Resources[i]; top.Kind {
		case policy.Clone:
			for part := range state.Descendants(top) {
				awaited[top.ID] = awaited[top.ID] || starting[part] && !hasMinimum(top)
			}
		case policy.Group, policy.Primitive:
			single[top.ID] = top
			for j := range top.Children {
				single[top.Children[j].ID] = &top.Children[j]
			}
		}
	}
	held := map[string]bool{}
	for _, k := range c.Constraints {
		if o := k.Order; o != nil && awaited[o.First] && startsAfterAll(o) {
			maps.Copy(held, state.Descendants(single[o.Then]))
		}
	}
	return held
}

// startsAfterAll reports whether an order puts a start after the starts of all instances.
func startsAfterAll(o *policy.Order) bool {
	starts := func(action string) bool { return action == "" || action == policy.TaskStart }
	return starts(o.FirstAction) && starts(o.ThenAction) && o.FirstInstance == "" && (o.RequireAll == "" || o.RequireAll == "true")
}

// hasMinimum reports whether some instances of a clone are enough for what is ordered after it.
func hasMinimum(clone *policy.Resource) bool {
	return slices.ContainsFunc(clone.Meta, func(set policy.NVSet) bool {
		return slices.ContainsFunc(set.Pairs, func(p policy.Pair) bool { return p.Name == "clone-min" && p.Value != "0" })
	})
}
