package state

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-ha/holdfast/policy"
)

// Noticed is the operation under which a watch's finding is recorded.
const Noticed = policy.TaskNoticed

// The exit reasons with which a node reports stops and demotions that it made without
// quorum.
const (
	StoppedAlone = "stopped by the no-quorum-policy"
	DemotedAlone = "demoted by the no-quorum-policy"
)

// begin orders operations.
//
// Invariants:
//
//   - An order rests on what its decision saw: if configuration, membership or the
//     resource's own history changed after that, it is refused and decided again.
//     So no start slips in between the loss of a node and its fencing.
//   - Each order of a batch stands for itself: one that is refused holds back no
//     other. The whole is refused only if nothing of it begins.
//   - One operation at a time per resource and node, and at most one that changes
//     a resource anywhere.
//   - The order is for the daemon that is a member now, and for no other.
func (t *transition) begin(b *Begin) *Refusal {
	var first *Refusal
	flying := inFlight{}
	for _, op := range t.s.Pending {
		flying.add(op)
	}
	for i := range b.Ops {
		if r := t.mayBegin(b, &b.Ops[i], flying); r != nil {
			if first == nil {
				first = r
			}
			continue
		}
		op := b.Ops[i]
		op.ID = OperationID(t.s.Index, i)
		op.Index, op.Term, op.At = t.s.Index, t.s.Term, t.c.At
		op.Incarnation = t.s.Nodes[op.Node].Incarnation
		t.pending()[op.ID] = &op
		flying.add(&op)
		t.out.Ops = append(t.out.Ops, op.ID)
		if op.Returns && op.Action.Task == policy.TaskDemote {
			t.keepPromotedRole(map[string]bool{BaseName(op.Action.Resource): true})
		}
		if op.GivesUp() { // all in one entry: otherwise the first would be probed and found again
			t.letGo(t.node(op.Node), &op)
			t.audit("the removed resource %s is left running on %s", op.Action.HistoryID, op.Node)
		}
	}
	if len(t.out.Ops) == 0 && first != nil {
		return first
	}
	return nil
}

// OperationID is the id that an operation gets from its entry and its place in the batch.
func OperationID(index uint64, place int) string { return fmt.Sprintf("%d.%d", index, place) }

// inFlight holds each operation under both names of its resource: that of the plan, and that of the history.
type inFlight map[string][]*Operation

func (f inFlight) add(op *Operation) {
	f[op.Action.HistoryID] = append(f[op.Action.HistoryID], op)
	if name := op.Action.Resource; name != op.Action.HistoryID {
		f[name] = append(f[name], op)
	}
}

func (t *transition) mayBegin(b *Begin, op *Operation, flying inFlight) *Refusal {
	n := t.s.Nodes[op.Node]
	name := op.Action.HistoryID
	switch {
	case op.Key == "" || name == "" || op.Action.Task == "":
		return refuse(Invalid, "an operation needs key, resource and task")
	case n == nil || n.Phase != PhaseMember:
		return refuse(Stale, "%s: node %s is not a member", op.Key, op.Node)
	case n.Unfencing.Index > b.Seen:
		return refuse(Stale, "%s: decided at index %d, and node %s was told to let itself in at %d", op.Key, b.Seen, op.Node, n.Unfencing.Index)
	}
	for _, topic := range []string{"config", "nodes", "rsc:" + name} {
		if t.s.Changed[topic] > b.Seen {
			return refuse(Stale, "%s: decided at index %d, but %s changed at %d", op.Key, b.Seen, topic, t.s.Changed[topic])
		}
	}
	for _, other := range slices.Concat(flying[name], flying[op.Action.Resource]) {
		same := other.Action.HistoryID == name && other.Node == op.Node
		twin := other.Action.Resource == op.Action.Resource && Changes(other.Action.Task) && Changes(op.Action.Task) &&
			!migration(other.Action.Task)
		if same || twin && other.Node != op.Node {
			return refuse(Conflict, "%s: operation %s is in flight on %s", op.Key, other.Key, other.Node)
		}
	}
	return nil
}

// Changes says whether a task can make a resource run or cease to run.
func Changes(task string) bool {
	switch task {
	case policy.TaskMonitor, policy.TaskCancel, policy.TaskNotify:
		return false
	}
	return true
}

func migration(task string) bool {
	return task == policy.TaskMigrateTo || task == policy.TaskMigrateFrom
}

// results takes what came at the same time. One entry costs a copy of what is known of a
// node, however many results it brings.
//
// Invariant: each result stands for itself, as if it had an entry of its own. The whole is
// refused only if each of them is.
func (t *transition) results(list Results) *Refusal {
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
		return refuse(Stale, "result of %s on %s: not the daemon that is a member", r.Resource, r.Node)
	}
	rec := r.Record
	rec.CallID = int64(t.s.Index)
	if rec.LastChange == 0 {
		rec.LastChange = t.c.At / 1000
	}
	rec.Decider, rec.MagicOK = "holdfast", true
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
		return refuse(Stale, "notice of %s on %s: nothing is known of it there", r.Resource, r.Node)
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
		return refuse(Stale, "notice of %s on %s: an operation came between", r.Resource, r.Node)
	}
	if rec.IntervalMS > 0 { // keep the digest: a different one would count as a redefinition and clear the failures
		rec.Digest = basis.Digest
	} else { // so that the failure is forgotten with the parameters under which it happened
		rec.Digest, rec.DigestsOf = basis.Digest, cmp.Or(basis.DigestsOf, basis.Operation)
	}
	t.write(t.node(r.Node), r.Resource, h.Class, h.Provider, h.Type, rec)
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
	rec.Operation, rec.IntervalMS = op.Action.Task, op.Action.IntervalMS
	rec.Key = fmt.Sprintf("%s_%s_%d", name, rec.Operation, rec.IntervalMS)
	rec.ExpectedRC = int64(op.Action.ExpectedRC)
	rec.Digest = op.Action.Digest
	keepDigests(n, op, &rec)
	rec.MigrateSource, rec.MigrateTarget = op.Action.MigrateSource, op.Action.MigrateTarget
	switch op.Action.Task {
	case policy.TaskNotify:
		return // it leaves no trace in the history
	case policy.TaskStop, policy.TaskStart, policy.TaskDemote, policy.TaskPromote, policy.TaskMigrateTo, policy.TaskMigrateFrom:
		t.drop(n, name, func(r policy.OpRecord) bool {
			if op.Remember && r.ID == lastFailureID(name) {
				return false
			}
			return r.IntervalMS > 0 || r.ID == name+"_"+Noticed+"_0"
		})
	case policy.TaskReload:
		if op.Remember && failed(rec) {
			t.reloadFailed(n, name, op, rec)
			return
		}
		if rec.Status == policy.OpDone && rec.RC == 0 {
			rec.Operation = policy.TaskStart // the resource runs with these parameters as if started with them
			// Invariant: a promoted instance still counts as promoted. Otherwise the next move would promote
			// a second one without a demotion.
			if h := n.History[name]; op.Remember && h != nil {
				if last, _ := h.LastRecord(name); leads(last) {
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
	case op.Remember && findsItDead(n, name, rec):
		t.store(n, name, op.Class, op.Provider, op.Type, rec) // the death has been counted, and stays the last failure
	case op.Remember && rec.IntervalMS > 0 && noticedFailure(n, name):
		t.writeUncounted(n, name, op.Class, op.Provider, op.Type, rec) // a monitor's first result can find the death that the watch has reported
	default:
		t.write(n, name, op.Class, op.Provider, op.Type, rec)
	}
	t.remember(n, name, op, rec)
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
	if i := slices.Index(n.Unseen, BaseName(name)); i >= 0 {
		n.Unseen = slices.Delete(slices.Clone(n.Unseen), i, i+1)
	}
}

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
		t.forgetAnswer(BaseName(name))
		t.triedInVain(name, n.Name, rec.Operation)
	}
}

// store puts a record into a history that is this transition's own then.
func (t *transition) store(n *Node, name, class, provider, typ string, rec policy.OpRecord) policy.OpRecord {
	h := &ResourceHistory{Class: class, Provider: provider, Type: typ, Records: map[string]policy.OpRecord{}}
	if old := n.History[name]; old != nil {
		h.Records, h.Last = clone(old.Records), old.Last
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
	f.Last, f.Reason = t.c.At/1000, r.ExitReason
	n.Failures[key] = f
}

func (t *transition) startFailureIsFatal() bool {
	return !policy.IsFalse(Option(t.s.Config.Policy, "start-failure-is-fatal"))
}

// expire ends an operation that was never answered. It counts as timed out, so
// that policy decides; a late answer is void.
func (t *transition) expire(e *Expire) *Refusal {
	op := t.s.Pending[e.Op]
	if op == nil {
		return refuse(Stale, "operation %s is not in flight", e.Op)
	}
	delete(t.pending(), e.Op)
	rec := policy.OpRecord{
		RC: 1, Status: policy.OpTimeout, TransitionID: int64(op.Index), CallID: int64(t.s.Index),
		LastChange: t.c.At / 1000, Decider: "holdfast", MagicOK: true,
		ExitReason: "the node's executor did not answer in time",
	}
	t.record(t.node(op.Node), op, rec)
	return nil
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

// Option is the plain value of a cluster option: the first one without a rule,
// highest score first as the engine reads them; "" when it is not set.
func Option(c *policy.Config, name string) string {
	best, value := -1_000_001, "" // below -INFINITY
	for _, set := range c.Options {
		if len(set.Rules) > 0 {
			continue
		}
		score, _ := strconv.Atoi(set.Score)
		for _, p := range set.Pairs {
			if p.Name == name && !p.NoValue && score >= best {
				best, value = score, p.Value
				break
			}
		}
	}
	return value
}

// Ended is the state as if a stop or demote on a node had just ended, well or
// not. It is for a node without a majority that goes on alone; nobody else ever
// sees it.
func Ended(s *State, node string, a policy.Action, ok bool, at int64) *State {
	next := *s
	t := &transition{s: &next, c: &Command{At: at}}
	n := t.node(node)
	name := a.HistoryID
	if name == "" {
		name = a.Resource
	}
	if n == nil || n.History[name] == nil && a.Type == "" {
		return s
	}
	rec := policy.OpRecord{CallID: int64(s.Index) + at, TransitionID: int64(s.Index) + at, LastChange: at / 1000, Decider: "holdfast", MagicOK: true}
	if !ok {
		rec.RC, rec.Status = 1, policy.OpError
	}
	h := n.History[name]
	if h == nil {
		h = &ResourceHistory{Class: a.Class, Provider: a.Provider, Type: a.Type}
	}
	t.record(n, &Operation{Node: node, Action: a, Class: h.Class, Provider: h.Provider, Type: h.Type}, rec)
	return &next
}
