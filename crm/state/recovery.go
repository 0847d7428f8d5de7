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

// withoutRecurring is a history in which the recurring operations of some intervals have ended.
// With remember, their last failure stays, for on-fail = "stop" holds until a cleanup. So does a
// success of the same operation after it.
//
// Invariant: the end of a monitor, as in maintenance or with its daemon, does not make an old
// failure count again. What stays is marked, or the engine would take the monitor for running.
func (h *ResourceHistory) withoutRecurring(name string, remember bool, ends func(interval int64) bool) *ResourceHistory {
	own := *h
	own.Records = map[string]policy.OpRecord{}
	failure, hasFailed := h.Records[lastFailureID(name)]
	for id, r := range h.Records {
		if r.IntervalMS > 0 && ends(r.IntervalMS) {
			if !remember || !hasFailed || id != failure.ID && (r.Key != failure.Key || failed(r)) {
				continue
			}
			r.Ended = true
		}
		own.Records[id] = r
	}
	return &own
}
