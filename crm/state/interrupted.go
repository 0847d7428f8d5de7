package state

import (
	"maps"
	"slices"

	"github.com/holdfast-ha/holdfast/crm/state/internal/tree"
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
	t.forgetUnconfigured()
	if len(t.s.Removed) == 0 {
		return
	}
	where, byName := t.whereabouts(), map[string]*policy.Resource{}
	tree.Each(t.s.Config.Policy.Resources, func(r *policy.Resource) { byName[r.ID] = r })
	for _, r := range t.s.Removed {
		for name := range r.Beside() {
			for _, part := range tree.PartNames(byName[name]) {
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

// noteAwaited notes the node of a resource that was stopped to start there again, so that it keeps its
// stickiness however often the cluster decides in between. A start on that node ends the note. A start on
// another one ends those of all instances: which of them has moved cannot be told.
func (t *transition) noteAwaited(n *Node, op *Operation, rec policy.OpRecord) {
	name := tree.BaseName(op.Action.HistoryID)
	at, noted := slices.BinarySearch(n.Awaited, name)
	switch task := op.Action.Task; {
	case task == policy.TaskStop && op.Returns && !noted && !failed(rec):
		n.Awaited = slices.Insert(slices.Clone(n.Awaited), at, name)
	case task != policy.TaskStart:
	case noted:
		t.dropAwaited(n.Name, func(other string) bool { return other == name })
	default:
		for node := range t.s.Nodes {
			t.dropAwaited(node, func(other string) bool { return other == name })
		}
	}
}

// forgetUnconfigured ends the notes of resources that were removed.
func (t *transition) forgetUnconfigured() {
	for node := range t.s.Nodes {
		t.dropAwaited(node, func(name string) bool { return tree.FindResource(t.s.Config.Policy, name) == nil })
	}
}

func (t *transition) dropAwaited(node string, which func(name string) bool) {
	if !slices.ContainsFunc(t.s.Nodes[node].Awaited, which) {
		return
	}
	n := t.node(node)
	if n.Awaited = slices.DeleteFunc(slices.Clone(n.Awaited), which); len(n.Awaited) == 0 {
		n.Awaited = nil
	}
}

// interruptedOn are the noted primitives of one node, sorted.
func (s *State) interruptedOn(node string) []string {
	names := slices.Clone(s.Nodes[node].Awaited)
	for name, on := range s.Interrupted {
		if on == node {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}
