package state

import (
	"fmt"
	"slices"

	"github.com/holdfast-ha/holdfast/crm/state/internal/tree"
	"github.com/holdfast-ha/holdfast/policy"
)

// begin orders operations.
//
// Invariants:
//
//   - An order rests on what its decision saw: if configuration, membership or the
//     resource's own history changed after that, or its node reported a stop without
//     quorum, it is refused and decided again.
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
		if op.Incoming {
			t.noteIncoming(&op)
		}
		if op.Returns && op.Action.Task == policy.TaskDemote {
			t.keepPromotedRole(map[string]bool{tree.BaseName(op.Action.Resource): true})
		}
		if op.GivesUp() { // all in one entry: otherwise the first would be probed and found again
			t.letGo(t.node(op.Node), &op)
			t.audit(AuditRecord{Node: op.Node, Resource: op.Action.HistoryID}, "the removed resource %s is left running on %s", op.Action.HistoryID, op.Node)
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
		return refuse(Invalid, "an operation requires the fields key, resource and task")
	case n == nil || n.Phase != PhaseMember:
		return refuse(Stale, "%s: node %s is not a member", op.Key, op.Node)
	case n.Unfencing.Index > b.Seen:
		return refuse(Stale, "%s is outdated: it was scheduled at log index %d, but unfencing of node %s was requested at index %d", op.Key, b.Seen, op.Node, n.Unfencing.Index)
	}
	for _, topic := range []string{"config", "nodes", "rsc:" + name, "alone:" + op.Node} {
		if t.s.Changed[topic] > b.Seen {
			return refuse(Stale, "%s is outdated: it was scheduled at log index %d, but %s changed at index %d", op.Key, b.Seen, topic, t.s.Changed[topic])
		}
	}
	others := flying[name]
	if op.Action.Resource != name {
		others = slices.Concat(others, flying[op.Action.Resource])
	}
	for _, other := range others {
		same := other.Action.HistoryID == name && other.Node == op.Node
		twin := other.Action.Resource == op.Action.Resource && Changes(other.Action.Task) && Changes(op.Action.Task) &&
			!migration(other.Action.Task)
		if same || twin && other.Node != op.Node {
			return refuse(Conflict, "%s: operation %s is in flight on %s", op.Key, other.Key, other.Node)
		}
	}
	return nil
}

// Changes reports whether a task can start or stop a resource, or change its role.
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
		LastChange: t.c.clusterTime() / 1000, Decider: "holdfast", MagicOK: true,
		ExitReason: "the node's executor did not answer in time",
	}
	t.record(t.node(op.Node), op, rec)
	return nil
}

// LetGo is set to "true" in the Meta of a start when another node stopped the resource
// cleanly a moment ago.
const LetGo = "let-go"

// Released is set to "true" in the Meta of a start when the resource has just ended, by a clean
// stop or with its node, so the agent need not check for another holder.
const Released = "released"

// Begin orders operations. Seen is the state's index on which the decision was
// made: an operation is refused if something that it rests on changed since. The
// others of the batch begin all the same.
type Begin struct {
	Seen uint64      `json:"seen"`
	Ops  []Operation `json:"ops"`
}

// Expire ends an operation that its executor never answered.
type Expire struct {
	Op string `json:"op"`
}

// Operation is an order to the executor of one node.
//
// Invariant (an executor never acts on a void order): the order's Incarnation
// is that of the node's daemon when it was decided, and executors refuse orders
// of another incarnation, of an index at or below their join, or of a term below
// the highest they have seen.
type Operation struct {
	ID          string        `json:"id"`  // unique for ever: "INDEX.N"
	Key         string        `json:"key"` // the plan's action id: what is in flight is not ordered twice
	Index       uint64        `json:"index"`
	Term        uint64        `json:"term"`
	Node        string        `json:"node"`
	Incarnation uint64        `json:"incarnation"`
	At          int64         `json:"at"`       // ordered, Unix milliseconds
	Deadline    int64         `json:"deadline"` // when the controller gives up on an answer
	Action      policy.Action `json:"action"`
	Class       string        `json:"class"`
	Provider    string        `json:"provider,omitempty"`
	Type        string        `json:"type"`

	// Remember says that more stays known than its own result: the last failure, also when the
	// monitor that found it has ended, and the halves of a live migration. The controller always
	// sets it; orders of older ones lack it.
	Remember bool `json:"remember,omitempty"`

	// Returns says of a stop that the resource is to start on this node again, and of a demotion that the
	// instance restarts and is to be promoted again.
	Returns bool `json:"returns,omitempty"`

	// Incoming says of a migrate_to that it is noted on its target. Orders before log format 10 lack it.
	Incoming bool `json:"incoming,omitempty"`

	Refresh *Refresh `json:"refresh,omitempty"`
}

func anyOp(has func(*Operation) bool) func(*Begin) bool {
	return func(b *Begin) bool {
		for i := range b.Ops {
			if has(&b.Ops[i]) {
				return true
			}
		}
		return false
	}
}

// eachOp changes copies of the operations.
func eachOp(change func(*Operation)) func(*Begin) {
	return func(b *Begin) {
		b.Ops = slices.Clone(b.Ops)
		for i := range b.Ops {
			change(&b.Ops[i])
		}
	}
}

func (o *Operation) hasCases() bool {
	return slices.ContainsFunc(o.Action.Reasons, func(r policy.Reason) bool { return r.Case != "" || r.Node != "" })
}

// dropCases leaves the history only the texts of the reasons.
func (o *Operation) dropCases() {
	reasons := slices.Clone(o.Action.Reasons)
	for i := range reasons {
		reasons[i].Case, reasons[i].Node = "", ""
	}
	o.Action.Reasons = reasons
}
