package state

import (
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// A migrate_to runs on the source, but can make the resource active on the target. Until the target
// reports a result, its history shows the resource as stopped, and only the source's records say otherwise.
//
// Invariant: the target's history is not trusted during that time. If the target is lost, starts elsewhere
// wait for its fencing. If the source's records are dropped, the target is probed again.

// noteIncoming records on the target that a migration has been ordered.
func (t *transition) noteIncoming(op *Operation) {
	if n := t.node(op.Action.MigrateTarget); n != nil {
		n.Incoming = clone(n.Incoming)
		n.Incoming[op.Action.HistoryID] = op.Node
	}
}

// endIncoming removes that note once the target has stopped the resource, or is known to have it.
func (n *Node) endIncoming(name, task string) {
	if n.Incoming[name] == "" || task != policy.TaskStop && !n.MayRun(name) {
		return
	}
	n.Incoming = clone(n.Incoming)
	if delete(n.Incoming, name); len(n.Incoming) == 0 {
		n.Incoming = nil
	}
}

// reprobeTargets drops the history of unfinished migrations from a source on their targets.
// An empty name selects all resources.
func (t *transition) reprobeTargets(source, name string) {
	for _, target := range mapkeys.Sorted(t.s.Nodes) {
		for incoming, from := range t.s.Nodes[target].Incoming {
			if from == source && (name == "" || name == incoming) {
				delete(t.node(target).History, incoming)
				t.touch("rsc:" + incoming)
			}
		}
	}
}

// superseded reports whether a kept half of a migration would mislead the engine.
func (s *State) superseded(name string, h *ResourceHistory, half policy.OpRecord) bool {
	if !migration(half.Operation) || half.ID != migrationID(name, half.Operation) {
		return false
	}
	if half.Operation == policy.TaskMigrateTo {
		// A probe replaces the stop that ended the migration, which would then look unfinished.
		last, known := s.recordsOn(half.MigrateTarget, name)[lastID(name)]
		return h.Records[lastID(name)].Operation == policy.TaskMonitor && (!known || last.CallID > half.CallID)
	}
	// The engine pairs the halves by their nodes, so an old migrate_from would complete a later migration.
	for _, to := range s.recordsOn(half.MigrateSource, name) {
		if to.Operation == policy.TaskMigrateTo && to.MigrateTarget == half.MigrateTarget && to.CallID > half.CallID {
			return true
		}
	}
	return false
}

func (s *State) recordsOn(node, name string) map[string]policy.OpRecord {
	if n := s.Nodes[node]; n != nil && n.History[name] != nil {
		return n.History[name].Records
	}
	return nil
}
