package state

import (
	"fmt"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/state/internal/tree"
	"github.com/holdfast-ha/holdfast/policy"
)

// write stores a record and, when it is a failure, counts it.
func (t *transition) write(n *Node, name, class, provider, typ string, rec policy.OpRecord) {
	if t.writeUncounted(n, name, class, provider, typ, rec); failed(rec) {
		t.countFailure(n, name, rec)
	}
}

// writeUncounted stores a record and, when it is a failure, keeps it as the last one.
func (t *transition) writeUncounted(n *Node, name, class, provider, typ string, rec policy.OpRecord) {
	if rec = t.store(n, name, class, provider, typ, rec); failed(rec) {
		rec.ID = lastFailureID(name)
		n.History[name].Records[rec.ID] = rec
		t.forgetAnswer(tree.BaseName(name))
		t.trialFailed(name, n.Name, rec.Operation)
	}
}

// store puts a record into a history that is this transition's own then.
func (t *transition) store(n *Node, name, class, provider, typ string, rec policy.OpRecord) policy.OpRecord {
	h := &ResourceHistory{Class: class, Provider: provider, Type: typ, Records: map[string]policy.OpRecord{}}
	if old := n.History[name]; old != nil {
		h.Records, h.Last, h.Notifications = clone(old.Records), old.Last, old.Notifications
		h.Reload = old.Reload && (rec.Operation == policy.TaskMonitor || rec.Operation == Noticed)
	}
	rec.OnNode = n.Name
	rec.Key = fmt.Sprintf("%s_%s_%d", name, rec.Operation, rec.IntervalMS)
	rec.ID = recordID(name, rec)
	if last, ok := h.Records[rec.ID]; ok && last.RC == rec.RC && last.Status == rec.Status && last.Operation == rec.Operation {
		if rec.IntervalMS > 0 {
			rec.LastChange = last.LastChange // the result did not change, only its repetition
		}
	}
	h.Records[rec.ID] = rec
	n.History[name] = h
	t.out.Recorded = append(t.out.Recorded, name)
	t.touch("rsc:" + name)
	return rec
}

// recordID is under what a record is kept: the last one-off operation, and one
// per recurring operation.
func recordID(name string, rec policy.OpRecord) string {
	if rec.IntervalMS > 0 || rec.Operation == Noticed {
		return fmt.Sprintf("%s_%s_%d", name, rec.Operation, rec.IntervalMS)
	}
	return lastID(name)
}

func lastID(name string) string { return name + "_last_0" }

// LastRecord is the result of the last operation that did not recur.
func (h *ResourceHistory) LastRecord(name string) (rec policy.OpRecord, ok bool) {
	rec, ok = h.Records[lastID(name)]
	return rec, ok
}

// lastFailureID is the record id of a resource's last failure, of any operation. It stays
// until a person cleans it up, it expires, or the resource has other parameters: by it a
// decision knows that a resource has to stay stopped (on-fail = "stop"), or its node empty,
// after all that ran has been stopped.
func lastFailureID(name string) string { return name + lastFailure }

const lastFailure = "_last_failure_0"

// IsLastFailure says whether a record of the history, by its id, is the last failure of its
// resource, which may be over.
func IsLastFailure(id string) bool { return strings.HasSuffix(id, lastFailure) }

// failed says whether a record is a failure. A probe that finds something, or
// nothing, is an answer and no failure.
func failed(r policy.OpRecord) bool {
	if r.Status == policy.OpPending || r.Status == policy.OpCancelled {
		return false
	}
	if r.Operation == policy.TaskMonitor && r.IntervalMS == 0 {
		switch r.RC {
		case 0, 7, 8, 190, 191:
			return r.Status != policy.OpDone
		}
		return true
	}
	if r.Status != policy.OpDone {
		return true
	}
	switch r.RC {
	case 190:
		return r.ExpectedRC != 0
	case 191:
		return r.ExpectedRC != 8
	}
	return r.RC != r.ExpectedRC
}

// infinity is the fail count that bans a node at once.
const infinity = 1000000

// countFailure raises the fail count. A failed start (unless the option
// start-failure-is-fatal is false) and a failed stop count as infinity. Probes
// do not count: they are asked of nodes that need not be able to run anything.
func (t *transition) countFailure(n *Node, name string, r policy.OpRecord) {
	if r.Operation == policy.TaskMonitor && r.IntervalMS == 0 {
		return
	}
	key := fmt.Sprintf("%s#%s_%d", name, r.Operation, r.IntervalMS)
	f := n.Failures[key]
	switch {
	case r.Operation == policy.TaskStop, r.Operation == policy.TaskStart && t.startFailureIsFatal():
		f.Count = infinity
	case f.Count < infinity:
		f.Count++
	}
	f.Last, f.Reason = t.c.clusterTime()/1000, r.ExitReason
	n.Failures[key] = f
}

func (t *transition) startFailureIsFatal() bool {
	return !policy.IsFalse(t.option("start-failure-is-fatal"))
}

func (t *transition) drop(n *Node, name string, which func(policy.OpRecord) bool) {
	old := n.History[name]
	if old == nil {
		return
	}
	h := *old
	h.Records = map[string]policy.OpRecord{}
	for id, r := range old.Records {
		if !which(r) {
			h.Records[id] = r
		}
	}
	n.History[name] = &h
	t.touch("rsc:" + name)
}

func (t *transition) dropHistory(n *Node, name string) {
	delete(n.History, name)
	t.dropFailures(n, name, "")
	t.touch("rsc:" + name)
}

func (t *transition) dropFailures(n *Node, name, operation string) bool {
	found := false
	for key := range n.Failures {
		rsc, op, _ := strings.Cut(key, "#")
		if rsc == name && (operation == "" || op == operation) {
			delete(n.Failures, key)
			found = true
		}
	}
	return found
}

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

// keepRecovery is called before a record replaces a resource's last operation. A failure stays in
// the history until a cleanup, and only a later start, stop or promotion tells the engine that
// it was recovered from. So a probe or a demotion keeps that operation beside it, until the next one.
//
// Invariant: neither a probe nor a planned move makes an old failure count again.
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
	demotes := t.c.Log >= 11 && next == policy.TaskDemote && last.Operation != policy.TaskDemote
	if t.c.Log >= 11 && probe && kept && last.Operation == policy.TaskDemote {
		return // a demotion shows no recovery
	}
	keeps := probe || demotes
	recovered := hasFailed && last.CallID > failure.CallID && last.Operation != policy.TaskMonitor && !migration(last.Operation) && !failed(last)
	if keeps && !recovered || !keeps && !kept {
		return
	}
	h := *old
	h.Records = clone(old.Records)
	if delete(h.Records, id); keeps {
		if last.ID = id; demotes { // a kept promotion would give the role back after a probe
			last.Operation, last.Key = policy.TaskStart, name+"_start_0"
		}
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
