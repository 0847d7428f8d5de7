package state

import "github.com/holdfast-ha/holdfast/policy"

// endedAlone records a stop or demotion that a node made by itself, without quorum, as that
// operation. It reports whether the record was one.
//
// Invariant: what the cluster did on purpose is no failure. As a failed monitor it would set off
// the monitor's on-fail, and get a healthy node fenced.
func (t *transition) endedAlone(node, name string, rec policy.OpRecord) bool {
	task := map[string]string{StoppedAlone: policy.TaskStop, DemotedAlone: policy.TaskDemote}[rec.ExitReason]
	h := t.s.Nodes[node].History[name]
	if task == "" || h.Last == nil {
		return false
	}
	op := &Operation{Node: node, Action: *h.Last, Class: h.Class, Provider: h.Provider, Type: h.Type, Remember: true}
	op.Action.HistoryID, op.Action.Task, op.Action.IntervalMS, op.Action.ExpectedRC = name, task, 0, 0
	rec.RC = 0
	t.record(t.node(node), op, rec)
	return true
}
