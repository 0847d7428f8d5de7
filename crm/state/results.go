package state

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/state/internal/tree"
	"github.com/holdfast-ha/holdfast/policy"
)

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
	if t.c.Log >= 11 { // an order that is on its way may rely on the resource, as a service does on its disk
		t.touch("alone:" + node)
	}
	return true
}

// Noticed is the operation under which a watch's finding is recorded.
const Noticed = policy.TaskNoticed

// The exit reasons with which a node reports stops and demotions that it made without
// quorum.
const (
	StoppedAlone = "stopped by the no-quorum-policy"
	DemotedAlone = "demoted by the no-quorum-policy"
)

// results takes what came at the same time. One entry costs a copy of what is known of a
// node, however many results it brings.
//
// Invariant: each result stands for itself, as if it had an entry of its own. The whole is
// refused only if each of them is.
func (t *transition) results(c *Results) *Refusal {
	list := *c
	var first *Refusal
	taken := false
	for i := range list {
		r := t.result(&list[i])
		taken = taken || r == nil
		if first == nil {
			first = r
		}
	}
	if taken {
		return nil
	}
	return first
}

// result writes what an operation came to into its node's history.
//
// Invariant: a result counts only for the operation that it answers. A report from a watch
// or a recurring monitor counts only while the start or monitor that it names is still the
// latest. So a late result never overwrites a newer one.
func (t *transition) result(r *Result) *Refusal {
	n := t.s.Nodes[r.Node]
	if n == nil || n.Incarnation != r.Incarnation {
		return refuse(Stale, "result of %s on %s: sent by an outdated instance of the node's daemon", r.Resource, r.Node)
	}
	rec := r.Record
	rec.CallID = int64(t.s.Index)
	if rec.LastChange == 0 {
		rec.LastChange = t.c.At / 1000
	}
	if rec.LastChange > 0 { // from the node's clock to the cluster's time
		rec.LastChange += t.c.clusterTime()/1000 - t.c.At/1000
	}
	rec.Decider, rec.MagicOK = "holdfast", true
	// "Not configured" would stop the resource on all nodes, but during a rollout only this node has the new configuration.
	const rcNotConfigured, rcInvalidOnNode = 6, 2
	if turn := t.s.ServiceRoll.Active(); rec.RC == rcNotConfigured && turn != nil && turn.Node == r.Node && slices.Contains(turn.Work.Watch, tree.BaseName(r.Resource)) {
		rec.RC = rcInvalidOnNode
	}
	if r.Op == "" {
		return t.noticed(n, r, rec)
	}
	op := t.s.Pending[r.Op]
	if op == nil || op.Node != r.Node {
		return refuse(Stale, "result of %s on %s: operation %s is not in flight", r.Resource, r.Node, r.Op)
	}
	delete(t.pending(), r.Op)
	if r.Void {
		return nil
	}
	rec.TransitionID = int64(op.Index)
	t.record(t.node(r.Node), op, rec)
	return nil
}

// noticed takes what a recurring monitor or a watch reports.
func (t *transition) noticed(n *Node, r *Result, rec policy.OpRecord) *Refusal {
	h := n.History[r.Resource]
	if h == nil || n.Phase == PhaseDown {
		return refuse(Stale, "status report for %s on %s: the resource has no history on that node", r.Resource, r.Node)
	}
	if rec.IntervalMS == 0 {
		rec.Operation = Noticed
	}
	basis, _ := h.LastRecord(r.Resource)
	// The report may name a monitor that ended when its node joined again. It holds all the same,
	// unless an operation was ordered after that monitor.
	if r.Alone && basis.TransitionID <= rec.TransitionID && t.endedAlone(r.Node, r.Resource, rec) {
		return nil
	}
	if rec.IntervalMS > 0 {
		basis = h.Records[recordID(r.Resource, rec)]
	}
	if basis.TransitionID == 0 || basis.TransitionID != rec.TransitionID || basis.Ended {
		return refuse(Stale, "status report for %s on %s: superseded by a later operation", r.Resource, r.Node)
	}
	if rec.IntervalMS > 0 { // keep the digest: a different one would count as a redefinition and clear the failures
		rec.Digest = basis.Digest
	} else { // so that the failure is forgotten with the parameters under which it happened
		rec.Digest, rec.DigestsOf = basis.Digest, cmp.Or(basis.DigestsOf, basis.Operation)
	}
	t.writeFinding(t.node(r.Node), r.Resource, rec)
	return nil
}

// record stores the result of an ordered operation.
func (t *transition) record(n *Node, op *Operation, rec policy.OpRecord) {
	if op.Refresh != nil && !t.refreshed(n, op, rec) {
		return
	}
	name := op.Action.HistoryID
	switch op.Action.Task {
	case policy.TaskCancel:
		if h := n.History[name]; h != nil {
			n.History[name] = h.withoutRecurring(name, op.Remember, func(interval int64) bool { return interval == op.Action.IntervalMS })
			t.touch("rsc:" + name)
		}
		return
	case policy.TaskDelete:
		t.dropHistory(n, name)
		return
	}
	dead := t.knownDead(n, name)
	rec.Operation, rec.IntervalMS = op.Action.Task, op.Action.IntervalMS
	rec.Key = fmt.Sprintf("%s_%s_%d", name, rec.Operation, rec.IntervalMS)
	rec.ExpectedRC = int64(op.Action.ExpectedRC)
	rec.Digest = op.Action.Digest
	if t.c.Log >= 11 && foundRunning(rec) {
		rec.DigestsOf = repeatedOperation(n, op.Action)
	}
	keepDigests(n, op, &rec)
	rec.MigrateSource, rec.MigrateTarget = op.Action.MigrateSource, op.Action.MigrateTarget
	switch op.Action.Task {
	case policy.TaskNotify:
		t.noteNotification(n, name, op.Action.Detail, rec)
		return
	case policy.TaskStop, policy.TaskStart, policy.TaskDemote, policy.TaskPromote, policy.TaskMigrateTo, policy.TaskMigrateFrom:
		t.drop(n, name, func(r policy.OpRecord) bool {
			if op.Remember && r.ID == lastFailureID(name) {
				return false
			}
			return r.IntervalMS > 0 || r.ID == name+"_"+Noticed+"_0"
		})
	case policy.TaskReload:
		if h := n.History[name]; h != nil && h.Reload { // the executor has stopped the monitors, and no new digest restarts them
			t.drop(n, name, func(r policy.OpRecord) bool { return r.IntervalMS > 0 && r.ID != lastFailureID(name) })
			n.History[name] = new(*n.History[name])
			n.History[name].Reload = false
		}
		if op.Remember && failed(rec) {
			t.reloadFailed(n, name, op, rec)
			return
		}
		if rec.Status == policy.OpDone && rec.RC == 0 {
			rec.Operation = policy.TaskStart // the resource runs with these parameters as if started with them
			// Invariant: a promoted instance still counts as promoted. Otherwise the next move would promote
			// a second one without a demotion.
			if h := n.History[name]; op.Remember && h != nil {
				if last, _ := h.LastRecord(name); leavesPromoted(last) {
					rec.Operation = policy.TaskPromote
				}
			}
		}
	}
	if op.Remember && rec.IntervalMS == 0 {
		t.keepRecovery(n, name, rec.Operation)
		t.keepMigration(n, name, rec.Operation)
	}
	switch {
	case op.Remember && migration(rec.Operation):
		t.store(n, name, op.Class, op.Provider, op.Type, rec) // no fail count: a failed migration falls back to a start and bans no node
	case op.Remember && findsItDead(n, name, rec), dead && rec.Operation == policy.TaskDemote && rec.RC == 7:
		t.store(n, name, op.Class, op.Provider, op.Type, rec) // the death has been counted, and stays the last failure
	case op.Remember && rec.IntervalMS > 0 && (dead || noticedFailure(n, name)):
		t.writeUncounted(n, name, op.Class, op.Provider, op.Type, rec) // a monitor's first result can find the death that the watch has reported
	default:
		t.write(n, name, op.Class, op.Provider, op.Type, rec)
	}
	t.remember(n, name, op, rec)
	n.History[name].Dead = dead && op.Action.Task == policy.TaskDemote // remember has made a copy
	if op.Action.Task == policy.TaskStart {
		n.resolveNotifications(name, "")
	}
	n.endIncoming(name, op.Action.Task)
	t.followOutdated(n, op, rec)
	t.noteAnswer(op, rec)
	t.noteDirector(op, rec)
	t.endInterruption(name, op.Action.Task)
	t.noteAwaited(n, op, rec)
	if op.Action.Task == policy.TaskStop && failed(rec) && strings.EqualFold(op.Action.OnFail, "ignore") {
		t.letGo(n, op)
	}
}

// findsItDead says whether a demotion has answered "not running" for an instance whose death was reported
// since its last operation.
func findsItDead(n *Node, name string, rec policy.OpRecord) bool {
	h := n.History[name]
	if h == nil || rec.Operation != policy.TaskDemote || rec.RC != 7 || rec.Status != policy.OpDone {
		return false
	}
	last, _ := h.LastRecord(name)
	death := h.Records[lastFailureID(name)]
	return death.RC == 7 && death.CallID > last.CallID
}

// noticedFailure says whether a watch has reported a failure from which the resource has not been recovered.
func noticedFailure(n *Node, name string) bool {
	h := n.History[name]
	if h == nil {
		return false
	}
	r, ok := h.Records[name+"_"+Noticed+"_0"]
	return ok && failed(r)
}

// Task is the operation that produced a record of this history. It differs from the record's own
// for a reload, which is stored as the start or promotion that gave the resource its role.
func (h *ResourceHistory) Task(r policy.OpRecord) string {
	gaveRole := r.Operation == policy.TaskStart || r.Operation == policy.TaskPromote
	if gaveRole && !failed(r) && h.Last != nil && h.Last.Task == policy.TaskReload {
		return policy.TaskReload
	}
	return r.Operation
}

// reloadFailed keeps a failed reload beside the start, by which the resource still runs. That has the
// new parameters' digest: the next change of them is seen, and the same one is not tried for ever.
// The monitors are ordered anew: with the old parameters' digest they would count as a change of the
// configuration, which clears failures.
func (t *transition) reloadFailed(n *Node, name string, op *Operation, rec policy.OpRecord) {
	t.drop(n, name, func(r policy.OpRecord) bool { return r.IntervalMS > 0 && r.ID != lastFailureID(name) })
	start, known := policy.OpRecord{}, false
	if h := n.History[name]; h != nil {
		start, known = h.LastRecord(name)
	}
	if !known {
		start = rec
		start.Operation, start.RC, start.Status, start.ExitReason = policy.TaskStart, 0, policy.OpDone, ""
	}
	start.Digest, start.TransitionID = rec.Digest, rec.TransitionID // the watch reports in the name of the reload
	t.store(n, name, op.Class, op.Provider, op.Type, start)
	rec.OnNode, rec.ID = n.Name, lastFailureID(name)
	n.History[name].Records[rec.ID] = rec
	t.countFailure(n, name, rec)
}

// reloadDue is a digest that no parameters have. With the restart digest unchanged it asks for a reload.
const reloadDue = "reload"

// reloadAgain makes a reload due again when its failure is cleaned up: the resource still runs with the
// parameters from before it.
func (h *ResourceHistory) reloadAgain(name string, cleaned policy.OpRecord) {
	last, ok := h.LastRecord(name)
	if ok && cleaned.Operation == policy.TaskReload && last.Digest == cleaned.Digest && last.RestartDigest != "" &&
		h.Last != nil && h.Last.Digest != cleaned.Digest {
		last.Digest = reloadDue
		h.Records[last.ID] = last
	}
}

// remember keeps the operation by which a resource runs, and drops it when the
// resource has stopped.
func (t *transition) remember(n *Node, name string, op *Operation, rec policy.OpRecord) {
	h := *n.History[name]
	ok := !failed(rec)
	switch op.Action.Task {
	case policy.TaskStart, policy.TaskPromote, policy.TaskDemote, policy.TaskMigrateFrom, policy.TaskReload:
		if ok {
			last := op.Action
			last.Reasons, last.After = nil, nil
			h.Last = &last
		}
	case policy.TaskMonitor:
		if op.Remember && ok && rec.RC == 7 && rec.IntervalMS == 0 {
			h.Last = nil // somebody has ended it by hand
		}
		runs := rec.RC == 0 || rec.RC == 8 || op.Remember && (rec.RC == 190 || rec.RC == 191) // degraded, and running
		if ok && runs && h.Last == nil {
			last := op.Action
			last.Reasons, last.After = nil, nil
			h.Last = &last
		}
	case policy.TaskStop:
		if ok {
			h.Last = nil
		}
	}
	n.History[name] = &h
	if h.Last != nil && ok {
		t.tried(name, n.Name, op.Action.Task == policy.TaskStart || op.Action.Task == policy.TaskReload)
	}
	if i := slices.Index(n.Unseen, tree.BaseName(name)); i >= 0 {
		n.Unseen = slices.Delete(slices.Clone(n.Unseen), i, i+1)
	}
}

// Result is what came of an operation, or what a watch noticed (Op is empty
// then).
type Result struct {
	Op          string          `json:"op,omitempty"`
	Node        string          `json:"node"`
	Incarnation uint64          `json:"incarnation"`
	Resource    string          `json:"resource"` // history name
	Record      policy.OpRecord `json:"record"`

	// Void says that the operation was not carried out, because what it was decided on is
	// not so any more. It leaves no record, and is decided again.
	Void bool `json:"void,omitempty"`

	// Alone says that the node has stopped or demoted the resource by itself, without quorum.
	Alone bool `json:"alone,omitempty"`
}

// Results is a batch of results in one entry.
type Results []Result

func (rs *Results) hasCannotRestart() bool {
	return slices.ContainsFunc(*rs, func(r Result) bool { return r.Record.CannotRestart })
}

// dropCannotRestart changes copies of the results.
func (rs *Results) dropCannotRestart() {
	*rs = slices.Clone(*rs)
	for i := range *rs {
		(*rs)[i].Record.CannotRestart = false
	}
}

// failInstead stands in for Void in a log that does not know it.
func (r *Result) failInstead() {
	r.Void, r.Record = false, policy.OpRecord{RC: 1, Status: policy.OpError, ExitReason: "this node was ending services by itself"}
}
