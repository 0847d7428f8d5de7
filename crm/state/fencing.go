package state

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/holdfast-ha/holdfast/fencing"
	"github.com/holdfast-ha/holdfast/policy"
)

// fenceBegin starts a fencing, or hands a running one to another executor.
//
// Invariants:
//
//   - A node is fenced in the boot that was lost or named, so that a fresh boot is never
//     fenced for an old one; a member that is to be fenced (a failed stop, an operator's
//     request) counts as lost from here on and gets no further order.
//   - A node that is down runs nothing, unless it left with what it was not allowed to
//     stop. Only for that it can be fenced, when somebody asks for it.
//   - A node that came back after the decision was made is not meant by it.
//   - One attempt at a time: the next one has the next number.
func (t *transition) fenceBegin(f *FenceBegin) *Refusal {
	n := t.s.Nodes[f.Target]
	switch {
	case n == nil:
		return refuse(NoSuch, "there is no node %s", f.Target)
	case n.Boot != f.Boot:
		return refuse(Stale, "outdated request: the boot number of node %s is %d, not %d", f.Target, n.Boot, f.Boot)
	case f.Seen != 0 && n.Joined > f.Seen:
		return refuse(Stale, "fencing of %s is outdated: it was decided at log index %d, but the node joined at %d", f.Target, f.Seen, n.Joined)
	case n.Phase == PhaseDown && !(f.Left && len(n.Kept) > 0):
		return refuse(Stale, "node %s is down", f.Target)
	case n.Phase == PhaseMember && f.Reason == "":
		return refuse(Invalid, "a reason is required to fence a member")
	case f.Executor == f.Target:
		return refuse(Invalid, "node %s cannot confirm its own fencing", f.Target)
	}
	if r := t.mayFenceFor(f); r != nil {
		return r
	}
	running := t.s.Fencing[f.Target]
	op := Fencing{ID: fmt.Sprintf("f%d", t.s.Index), Begun: t.c.clusterTime(), Requested: f.Requested, Manual: f.Manual}
	op.MayStayUp = n.Watchdog.Lease && n.Phase == PhaseLost && f.Requested == ""
	if running != nil {
		if f.Attempt != running.Attempt+1 {
			return refuse(Stale, "fencing attempt %d on node %s is out of sequence", f.Attempt, f.Target)
		}
		op = *running
		if e := t.s.Nodes[running.Executor]; f.Fell && e != nil {
			op.Fell = append(slices.Clip(op.Fell), Fell{Node: e.Name, Boot: e.Boot})
		}
	}
	op.Target, op.Boot, op.Action, op.Reason = f.Target, f.Boot, f.Action, f.Reason
	op.Executor, op.Attempt, op.DelayMS = f.Executor, f.Attempt, f.DelayMS
	op.Running, op.Retry, op.Since = f.Executor != "", 0, t.c.At
	if e := t.s.Nodes[f.Executor]; e != nil {
		op.Incarnation = e.Incarnation
	}
	if n.Phase == PhaseMember && op.Running {
		n = t.node(f.Target) // a member that is about to be fenced follows no further orders
		n.Phase, n.Since = PhaseLost, t.c.clusterTime()
	}
	if op.Running {
		t.cutOff(f.Target)
	}
	t.fencings()[f.Target] = &op
	t.noteCauses(f)
	t.touch("nodes")
	if f.Requested != "" {
		t.audit(AuditRecord{Node: f.Target}, "fencing of %s requested", f.Target)
	}
	return nil
}

// fenceEnd takes the outcome of an attempt.
//
// Invariant: only a receipt for exactly the boot being fenced frees the node's resources.
// It voids all orders and results of that boot.
func (t *transition) fenceEnd(e *FenceEnd) *Refusal {
	f := t.s.Fencing[e.Target]
	if f == nil || f.ID != e.ID || f.Boot != e.Boot {
		return refuse(Stale, "fencing %s of %s has already finished", e.ID, e.Target)
	}
	crossed := t.crossed(f, e)
	t.updateDoubts(e)
	rec := FenceRecord{
		ID: f.ID, Target: f.Target, Boot: f.Boot, Action: f.Action, Executor: e.Executor, Requested: f.Requested,
		Reason: f.Reason, Begun: f.Begun, Ended: t.c.clusterTime(), Index: t.s.Index, Error: e.Error,
		Doubts: e.Doubts,
	}
	if e.Receipt == nil {
		if f.Attempt != e.Attempt {
			return refuse(Stale, "fencing attempt %d on %s was abandoned", e.Attempt, e.Target)
		}
		t.s.FenceLog = bounded(t.s.FenceLog, keepFencings, rec)
		next := *f
		next.Running, next.Retry, next.LastError, next.Since = false, e.Retry, e.Error, t.c.At
		t.fencings()[e.Target] = &next
		t.touch("nodes")
		return nil
	}
	if e.Receipt.Target != f.Target || e.Receipt.Boot != f.Boot {
		return refuse(Invalid, "the fencing confirmation is for boot %d of %s, not for boot %d of %s", e.Receipt.Boot, e.Receipt.Target, f.Boot, f.Target)
	}
	rec.OK, rec.Receipt = true, e.Receipt
	t.fenced(rec, f.Manual)
	if e.Wakes {
		t.expectPowerOn(f, e)
	}
	if crossed != "" {
		t.doubtCrossed(e, crossed)
	} else if c := e.Receipt.Class; (c == fencing.Power || c == fencing.Fabric || c == fencing.Lease) && !t.duringManualFencing() {
		t.node(f.Target).Proven = FenceProof{At: t.c.clusterTime(), By: e.Executor, Fenced: true}
	}
	return nil
}

// fenceConfirm applies an operator's confirmation that a node is off.
func (t *transition) fenceConfirm(c *FenceConfirm) *Refusal {
	n := t.s.Nodes[c.Target]
	switch {
	case n == nil:
		return refuse(NoSuch, "there is no node %s", c.Target)
	case n.Boot != c.Boot:
		return refuse(Stale, "outdated request: the boot number of node %s is %d, not %d", c.Target, n.Boot, c.Boot)
	case n.Phase != PhaseLost && len(n.Kept) == 0:
		return refuse(Conflict, "node %s is %s: only a lost node can be confirmed off", c.Target, n.Phase)
	case c.Receipt.Target != c.Target || c.Receipt.Boot != c.Boot:
		return refuse(Invalid, "the fencing confirmation is for boot %d of %s", c.Receipt.Boot, c.Receipt.Target)
	}
	receipt := c.Receipt
	t.fenced(FenceRecord{
		ID: fmt.Sprintf("f%d", t.s.Index), Target: c.Target, Boot: c.Boot, Action: policy.TaskOff, Executor: t.c.By,
		Requested: t.c.By, Reason: "confirmed by hand", OK: true, Receipt: &receipt, Begun: t.c.clusterTime(), Ended: t.c.clusterTime(), Index: t.s.Index,
	}, c.Manual)
	t.audit(AuditRecord{Node: c.Target}, "%s confirmed that node %s is off", t.c.By, c.Target)
	return nil
}

func (t *transition) fenced(rec FenceRecord, manual bool) {
	n := t.node(rec.Target)
	t.jobs().EndBoot(n.Name, n.Name+" was lost and confirmed off")
	t.forgetBoot(n)
	n.Phase, n.Since, n.Leaving, n.Fenced = PhaseDown, t.c.clusterTime(), false, true
	n.Watchdog.Expired = rec.Receipt != nil && rec.Receipt.Class == fencing.Lease
	t.cutOff(rec.Target)
	delete(t.fencings(), rec.Target)
	t.s.FenceLog = bounded(t.s.FenceLog, keepFencings, rec)
	if !manual {
		t.quarantine(rec.Target)
	}
	t.touch("nodes")
}

func (t *transition) forgetFencings(c *ForgetFencings) *Refusal {
	if c.Target != "" && !t.knownNode(c.Target) {
		return refuse(NoSuch, "there is no node %s", c.Target)
	}
	var kept []FenceRecord
	for _, f := range t.s.FenceLog {
		if f.OK || c.Target != "" && f.Target != c.Target {
			kept = append(kept, f)
		}
	}
	if len(kept) < len(t.s.FenceLog) {
		t.s.FenceLog = kept
		t.audit(AuditRecord{Node: c.Target}, "failed fencings of %s forgotten", cmp.Or(c.Target, "all nodes"))
	}
	return nil
}

// FenceBegin starts a fencing, or hands it to another executor: the attempt
// number must be one higher than that of the running one.
type FenceBegin struct {
	Target   string `json:"target"`
	Boot     uint64 `json:"boot"`
	Action   string `json:"action"`
	Reason   string `json:"reason"`
	Executor string `json:"executor"`
	Attempt  int    `json:"attempt"`
	DelayMS  int64  `json:"delay-ms,omitempty"`
	// Seen is the state's index on which it was decided: a target that joined after it is not
	// meant. 0 skips that check.
	Seen uint64 `json:"seen,omitempty"`

	// Requested names the operator who asked for it. Only such a request may
	// fence a node that is not lost.
	Requested string `json:"requested,omitempty"`
	Manual    bool   `json:"manual,omitempty"` // with Requested: it leads to no automatic standby

	// Causes are set where a living member is fenced only because resources failed there:
	// those resources, see [CauseOf].
	Causes []string `json:"causes,omitempty"`

	// Left says that the node left in good order, and is fenced for what it was not allowed
	// to stop (see [Kept]).
	Left bool `json:"left,omitempty"`

	// Fell says that the executor of the attempt before was lost during that attempt.
	Fell bool `json:"fell,omitempty"`
}

// FenceEnd is the outcome of one attempt, from its executor.
type FenceEnd struct {
	ID       string           `json:"id"`
	Attempt  int              `json:"attempt"`
	Target   string           `json:"target"`
	Boot     uint64           `json:"boot"`
	Executor string           `json:"executor"`
	Receipt  *fencing.Receipt `json:"receipt,omitempty"` // set: confirmed
	Error    string           `json:"error,omitempty"`
	Retry    int64            `json:"retry,omitempty"` // not before, Unix milliseconds
	// Wakes says that the executor goes on to switch the target on.
	Wakes bool `json:"wakes,omitempty"`
	// Doubts are devices that said that the target is off, and were wrong.
	Doubts []fencing.Doubt `json:"doubts,omitempty"`
}

// FenceConfirm is an operator's confirmation that a node is off.
type FenceConfirm struct {
	Target  string          `json:"target"`
	Boot    uint64          `json:"boot"`
	Receipt fencing.Receipt `json:"receipt"`
	Manual  bool            `json:"manual,omitempty"` // it leads to no automatic standby
}

// ForgetFencings drops failed fencings from the history: a person has seen them.
// Those that succeeded stay, for they are proofs.
type ForgetFencings struct {
	Target string `json:"target,omitempty"` // empty: of all nodes
}

// Fencing is a fence operation in progress.
type Fencing struct {
	ID          string `json:"id"`
	Target      string `json:"target"`
	Boot        uint64 `json:"boot"`
	Action      string `json:"action"` // off or reboot
	Reason      string `json:"reason"`
	Requested   string `json:"requested,omitempty"` // the requesting operator; empty if the policy decided
	Manual      bool   `json:"manual,omitempty"`    // see [FenceBegin]
	Executor    string `json:"executor,omitempty"`
	Incarnation uint64 `json:"incarnation,omitempty"` // of the executor
	Attempt     int    `json:"attempt"`
	Since       int64  `json:"since,omitempty"` // begin or end of this attempt, by the proposer's clock
	Running     bool   `json:"running"`         // an executor is at it
	Retry       int64  `json:"retry,omitempty"` // not before, Unix milliseconds
	Begun       int64  `json:"begun"`
	DelayMS     int64  `json:"delay-ms,omitempty"`
	LastError   string `json:"last-error,omitempty"`
	Fell        []Fell `json:"fell,omitempty"` // earlier executors that were lost during their attempts

	// MayStayUp means that the target has a watchdog lease and was merely lost, so it need not reset itself.
	MayStayUp bool `json:"may-stay-up,omitempty"`
}

// Fell is a node that was to fence another one, and was lost before it had an answer. It may
// have switched itself off by a device that is not the one of its target.
type Fell struct {
	Node string `json:"node"`
	Boot uint64 `json:"boot"`
}

// FenceRecord is a fence operation that ended.
type FenceRecord struct {
	ID        string           `json:"id"`
	Target    string           `json:"target"`
	Boot      uint64           `json:"boot"`
	Action    string           `json:"action"`
	Executor  string           `json:"executor,omitempty"`
	Requested string           `json:"requested,omitempty"`
	Reason    string           `json:"reason,omitempty"`
	OK        bool             `json:"ok"`
	Error     string           `json:"error,omitempty"`
	Receipt   *fencing.Receipt `json:"receipt,omitempty"`
	Begun     int64            `json:"begun"`
	Ended     int64            `json:"ended"`
	Index     uint64           `json:"index"`
	Doubts    []fencing.Doubt  `json:"doubts,omitempty"`   // devices that were wrong
	Survived  bool             `json:"survived,omitempty"` // the boot was confirmed off, and went on running
}
