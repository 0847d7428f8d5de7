package state

import "github.com/holdfast-ha/holdfast/policy"

// keepRecovery is called before a record replaces a resource's last operation. A failure stays in
// the history until a cleanup, and only a later start, stop or change of role tells the engine that
// it was recovered from. So a probe keeps that operation beside it, until the next one.
//
// Invariant: a probe, as at the end of a maintenance, does not make an old failure count again.
func (t *transition) keepRecovery(n *Node, name, next string) {
	old := n.History[name]
	if old == nil {
		return
	}
	id := name + "_recovery_0"
	last := old.Records[lastID(name)]
	failure, hasFailed := old.Records[lastFailureID(name)]
	_, kept := old.Records[id]
	probe := next == policy.TaskMonitor
	recovered := hasFailed && last.CallID > failure.CallID && last.Operation != policy.TaskMonitor && !migration(last.Operation) && !failed(last)
	if probe && !recovered || !probe && !kept {
		return
	}
	h := *old
	h.Records = clone(old.Records)
	if delete(h.Records, id); probe {
		last.ID = id
		h.Records[id] = last
	}
	n.History[name] = &h
}
