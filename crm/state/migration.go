package state

// keepMigration keeps a node's half of a live migration when a later operation replaces its
// last record. Each half tells where a resource may be only together with the other one,
// and with what came after it: when migrate_from has failed, the resource may still run on
// the source, unless that was stopped after its migrate_to.
func (t *transition) keepMigration(n *Node, name, next string) {
	old := n.History[name]
	if old == nil {
		return
	}
	last := old.Records[lastID(name)]
	if !migration(next) && !migration(last.Operation) {
		return
	}
	h := *old
	h.Records = clone(old.Records)
	if migration(last.Operation) {
		last.ID = migrationID(name, last.Operation)
		h.Records[last.ID] = last
	}
	delete(h.Records, migrationID(name, next)) // that one is over
	n.History[name] = &h
}

func migrationID(name, task string) string { return name + "_" + task + "_0" }
