package state

import (
	"maps"
	"slices"

	"github.com/holdfast-ha/holdfast/policy"
)

// What is ordered after a removed resource stops with it, and starts again in a later decision.
// By then it is a stopped resource, and has no stickiness. So the state notes where it ran.
//
// Invariant: a removal moves nothing that its stickiness would have kept in place.

// noteInterrupted notes the node of each primitive that may have to stop for the removals.
func (t *transition) noteInterrupted(removing bool) {
	nodes := map[string]string{}
	if removing { // some of an earlier removal may be stopped now
		maps.Copy(nodes, t.s.Interrupted)
	}
	t.s.Interrupted = nil
	if len(t.s.Removed) == 0 {
		return
	}
	where, byName := t.whereabouts(), map[string]*policy.Resource{}
	eachResource(t.s.Config.Policy.Resources, func(r *policy.Resource) { byName[r.ID] = r })
	for _, r := range t.s.Removed {
		for name := range r.Beside() {
			for _, part := range partNames(byName[name]) {
				if on := where.of(part, nil); len(on) == 1 {
					nodes[part] = on[0]
				}
			}
		}
	}
	if len(nodes) > 0 {
		t.s.Interrupted = nodes
	}
}

// endInterruption forgets where a resource ran, when it has been started again.
func (t *transition) endInterruption(name, task string) {
	if _, noted := t.s.Interrupted[name]; noted && (task == policy.TaskStart || task == policy.TaskMigrateFrom) {
		t.s.Interrupted = maps.Clone(t.s.Interrupted)
		if delete(t.s.Interrupted, name); len(t.s.Interrupted) == 0 {
			t.s.Interrupted = nil
		}
	}
}

// interruptedOn are the noted primitives of one node, sorted.
func (s *State) interruptedOn(node string) []string {
	var names []string
	for name, on := range s.Interrupted {
		if on == node {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}
