package state

import (
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/state/internal/tree"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
)

// Regained says that a node was without quorum for some time, and has it again. It changes
// nothing: it is there for the history, which could not be written meanwhile.
type Regained struct {
	Node      string `json:"node"`
	Since     int64  `json:"since"`      // Unix milliseconds
	WithoutMS int64  `json:"without-ms"` // for how long
	Why       string `json:"why,omitempty"`
}

// join makes a node a member.
//
// Invariants:
//
//   - A node may not join while a fencing attempt on it runs: the device could switch off
//     the new boot while the receipt names the old one.
//   - Rejoining does not cancel a fencing that an operator requested. Joining in a later
//     boot does, unless an attempt is running.
//   - A higher boot proves that all earlier ones are over; a lower one, or a lower
//     incarnation of the same boot, is stale.
//   - A lost node may come back in the same boot as long as nobody has begun to
//     fence it: nothing that it ran was recovered elsewhere.
//   - A fenced boot may come back only if it was fenced by its lease, and only with a new daemon.
func (t *transition) join(j *Join) *Refusal {
	if j.Node == "" || j.Boot == 0 || j.Incarnation == 0 {
		return refuse(Invalid, "a join request needs the fields node, boot and incarnation")
	}
	if f := t.s.Fencing[j.Node]; f != nil && (f.Running || f.Requested != "" && j.Boot <= f.Boot) {
		return refuse(Conflict, "node %s is being fenced (%s): it may join when the fencing has finished", j.Node, f.Reason)
	}
	if n := t.s.Nodes[j.Node]; n != nil {
		if j.Boot < n.Boot || j.Boot == n.Boot && j.Incarnation < n.Incarnation {
			return refuse(Stale, "outdated join request: node %s has already joined with boot %d, daemon instance %d; the request has boot %d, instance %d",
				j.Node, n.Boot, n.Incarnation, j.Boot, j.Incarnation)
		}
		if n.Phase == PhaseDown && j.Boot == n.Boot && n.Fenced && (!n.Watchdog.Expired || j.Incarnation == n.Incarnation) {
			return refuse(Conflict, "node %[2]s was confirmed off (boot number %[1]d): it must boot again before it may join", j.Boot, j.Node)
		}
		if n.Phase == PhaseMember && j.Boot == n.Boot && j.Incarnation == n.Incarnation {
			return nil // a duplicate
		}
	}
	if t.s.Shutdown.Ends(j.Node, j.Incarnation) {
		return refuse(Conflict, "the cluster has stopped, so this daemon of node %s must exit", j.Node)
	}
	if j.Cold || !t.s.Shutdown.UnderWay() {
		t.s.Shutdown = nil
	}
	if j.Cold {
		t.startCold()
	}
	if t.s.endsOutage(j) {
		t.unconfirmTickets()
	}
	n := t.addNode(j.Node)
	n.ColdStart = 0
	if n.Watchdog.Expired {
		n.Fenced = false
	}
	t.endPowerOn(j.Node)
	t.forgetUncertain(n)
	t.dropPending(j.Node)
	if j.Boot != n.Boot {
		t.jobs().EndBoot(n.Name, n.Name+" has booted again")
		t.forgetBoot(n)
		n.Unfencing = Unfencing{}
		t.endUntilReboot(j.Node)
	} else {
		dropRecurring(n, j.Remember) // the new daemon starts them again, and by that looks at each resource
	}
	if t.s.Fencing[j.Node] != nil {
		delete(t.fencings(), j.Node) // between two attempts: there is nobody left to fence
	}
	if j.Boot != n.Boot || j.Incarnation != n.Incarnation {
		n.Watchdog = Watchdog{} // a new daemon must make its own watchdog promise
	}
	if n.Phase != PhaseMember {
		n.Since = t.c.clusterTime()
	}
	n.Phase, n.Boot, n.Incarnation, n.Version = PhaseMember, j.Boot, j.Incarnation, j.Version
	if j.Remember {
		for _, k := range n.Kept {
			n.Unseen = append(slices.Clip(n.Unseen), tree.BaseName(k.Resource))
		}
	}
	n.Joined, n.Leaving, n.LeaveReason, n.Kept = t.s.Index, false, "", nil // what was kept is found by the probes
	t.leaveWithCluster(n)
	t.touch("nodes")
	return nil
}

// startCold notes on each node that may have been at work when the cluster went down that it may still be booting.
func (t *transition) startCold() {
	for _, name := range mapkeys.Sorted(t.s.Nodes) {
		if t.s.Nodes[name].Phase != PhaseDown {
			t.node(name).ColdStart = t.c.clusterTime()
		}
	}
}

// lost marks a member as unclean. From here on only a confirmed fencing, a higher boot, or
// its return before any fencing attempt, makes it clean.
func (t *transition) lost(l *Lost) *Refusal {
	n := t.s.Nodes[l.Node]
	switch {
	case n == nil:
		return refuse(NoSuch, "there is no node %s", l.Node)
	case n.Boot != l.Boot:
		return refuse(Stale, "outdated request: the boot number of node %s is %d, not %d", l.Node, n.Boot, l.Boot)
	case l.Seen != 0 && n.Joined > l.Seen:
		return refuse(Stale, "the report that %s is lost is outdated: it dates from log index %d, but the node joined at %d", l.Node, l.Seen, n.Joined)
	case n.Phase != PhaseMember:
		return nil
	}
	n = t.node(l.Node)
	n.Phase, n.Since = PhaseLost, t.c.clusterTime()
	t.touch("nodes")
	return nil
}

func (t *transition) leave(l *Leave) *Refusal {
	n := t.s.Nodes[l.Node]
	if n == nil {
		return refuse(NoSuch, "there is no node %s", l.Node)
	}
	if n.Phase == PhaseDown {
		return nil
	}
	if n.Leaving == !l.Cancel {
		return nil
	}
	n = t.node(l.Node)
	n.Leaving, n.LeaveReason = !l.Cancel, l.Reason
	t.touch("nodes")
	if l.Cancel {
		t.audit(AuditRecord{Node: l.Node}, "node %s is no longer leaving the cluster", l.Node)
	} else {
		t.audit(AuditRecord{Node: l.Node}, "node %s leaves: %s", l.Node, l.Reason)
	}
	return nil
}

// left takes a drained node out.
func (t *transition) left(l *Left) *Refusal {
	refused := t.mayGo(l)
	if refused == nil {
		t.takeOut(l)
	}
	return refused
}

// mayGo refuses to take a node out while the node has runs, or operations in flight,
// which could start something on a node believed empty. It is also refused if anything has
// changed since the node was found empty, because a dropped history does not mean that the
// resources have stopped.
func (t *transition) mayGo(l *Left) *Refusal {
	n := t.s.Nodes[l.Node]
	switch {
	case n == nil:
		return refuse(NoSuch, "there is no node %s", l.Node)
	case n.Boot != l.Boot || n.Phase != PhaseMember || !n.Leaving:
		return refuse(Stale, "node %s is not leaving any more", l.Node)
	}
	for _, op := range t.s.Pending {
		if op.Node == l.Node {
			return refuse(Conflict, "node %s still has operation %s in flight", l.Node, op.Key)
		}
	}
	if runs := t.s.Jobs.On(l.Node); len(runs) > 0 {
		return refuse(Conflict, "node %s still runs job %s", l.Node, runs[0].Job.Name)
	}
	for _, topic := range mapkeys.Sorted(t.s.Changed) {
		if l.Seen != 0 && t.s.Changed[topic] > l.Seen {
			return refuse(Stale, "node %s cannot leave yet: it was drained at log index %d, but %s changed later, at index %d", l.Node, l.Seen, topic, t.s.Changed[topic])
		}
	}
	return nil
}

// takeOut also cancels a fencing that was requested but not begun.
func (t *transition) takeOut(l *Left) {
	n := t.node(l.Node)
	said, report := n.Attributes, n.Report
	t.forgetBoot(n)
	if l.Recalls {
		n.Attributes, n.Report = said, report
	}
	n.Phase, n.Since, n.Leaving, n.LeaveReason, n.Kept = PhaseDown, t.c.clusterTime(), false, "", l.Kept
	if t.s.Fencing[l.Node] != nil {
		delete(t.fencings(), l.Node)
	}
	t.touch("nodes")
}

// watched records a node's watchdog promise.
//
// Invariant: the state holds the latest promise of the node's current daemon. The others
// compute from it how long to wait before the node counts as reset.
func (t *transition) watched(w *Watched) *Refusal {
	n := t.s.Nodes[w.Node]
	switch {
	case n == nil:
		return refuse(NoSuch, "there is no node %s", w.Node)
	case w.TimeoutMS < 0:
		return refuse(Invalid, "invalid watchdog timeout of %d ms", w.TimeoutMS)
	case n.Phase != PhaseMember || n.Boot != w.Boot || n.Incarnation != w.Incarnation || w.Count <= n.Watchdog.Count:
		return refuse(Stale, "outdated watchdog report from node %s (boot %d, daemon instance %d): the sender has sent a newer report, or is not a member", w.Node, n.Boot, n.Incarnation)
	}
	t.node(w.Node).Watchdog = Watchdog{TimeoutMS: w.TimeoutMS, Count: w.Count, Lease: w.Lease}
	return nil
}

// MayFeedWatchdog reports whether a node is a member and is not being fenced.
func (s *State) MayFeedWatchdog(node string) bool {
	latest := s.Latest()
	return latest.Nodes[node] != nil && latest.Nodes[node].Phase == PhaseMember && latest.Fencing[node] == nil && !s.mayBeFenced(node)
}

// stillRuns refuses to remove a node that has left without stopping everything.
//
// Invariant: what a node may still run starts nowhere else until the node is back or was fenced. With
// the node, that would be forgotten.
func stillRuns(n *Node) *Refusal {
	names := lists.Map(n.Kept, func(k Kept) string { return k.Resource })
	return refuse(Conflict, "node %s left without stopping %s, which would run twice: start its daemon, 'crm node fence %s', or if it is off: crm node confirm-off %s",
		n.Name, strings.Join(names, ", "), n.Name, n.Name)
}

// StillRuns is why a node that is down can not be removed yet, or nil.
func (n *Node) StillRuns() error {
	if len(n.Kept) == 0 {
		return nil
	}
	return stillRuns(n)
}

func (t *transition) forget(f *Forget) *Refusal {
	n := t.s.Nodes[f.Node]
	if n == nil {
		return nil
	}
	if n.Phase != PhaseDown {
		return refuse(Conflict, "node %s is %s: stop it first, or fence it", f.Node, n.Phase)
	}
	if t.s.Fencing[f.Node] != nil {
		return refuse(Conflict, "node %s is being fenced: it can be removed when the fencing has finished", f.Node)
	}
	if f.Idle && len(n.Kept) > 0 {
		return stillRuns(n)
	}
	// Without this node the target may be the whole cluster, and nobody would switch it on again.
	for _, target := range mapkeys.Sorted(t.s.Fencing) {
		if by := t.s.Fencing[target]; f.Idle && !n.Fenced && by.Running && by.Executor == f.Node {
			return refuse(Conflict, "node %s is fencing %s: it can be removed when the fencing has finished", f.Node, target)
		}
	}
	if t.once("nodes") {
		t.s.Nodes = clone(t.s.Nodes)
	}
	delete(t.s.Nodes, f.Node)
	t.dropDoubts(func(d FenceDoubt) bool { return d.Target == f.Node })
	t.endPowerOn(f.Node)
	t.forgetTurn(f.Node)
	if turn := t.s.ServiceRoll.Active(); turn != nil && turn.Node == f.Node && t.s.ServiceRoll.Rollout && t.knownNode(f.Node) {
		t.crashesFormat10() // in the step by which the leader then stops the rollout
	}
	if _, ok := t.s.Settings.Nodes[f.Node]; ok {
		t.s.Settings.Nodes = clone(t.s.Settings.Nodes)
		delete(t.s.Settings.Nodes, f.Node)
	}
	t.touch("nodes")
	t.audit(AuditRecord{Node: f.Node}, "node %s removed", f.Node)
	return nil
}

// forgetUncertain drops what is known of resources that had an operation in
// flight when the daemon ended: nobody can say how far it got, so they are
// probed again, and nothing of them starts anywhere before that has answered.
func (t *transition) forgetUncertain(n *Node) {
	for _, id := range mapkeys.Sorted(t.s.Pending) {
		op := t.s.Pending[id]
		if op.Node == n.Name && Changes(op.Action.Task) {
			delete(n.History, op.Action.HistoryID)
			t.reprobeTargets(n.Name, op.Action.HistoryID)
			t.touch("rsc:" + op.Action.HistoryID)
		}
	}
}

// forgetBoot drops what belonged to a boot that is over.
func (t *transition) forgetBoot(n *Node) {
	for name := range n.History {
		t.touch("rsc:" + name)
	}
	n.History, n.Attributes, n.Failures = map[string]*ResourceHistory{}, map[string]string{}, map[string]Failure{}
	n.Fenced, n.Kept, n.Unseen, n.Flaps, n.Report, n.Watchdog.TimeoutMS = false, nil, nil, nil, FaultReport{}, 0
	n.ColdStart, n.Incoming = 0, nil
	t.reprobeTargets(n.Name, "")
	t.dropPending(n.Name)
}

func (t *transition) endUntilReboot(node string) {
	set, ok := t.s.Settings.Nodes[node]
	if !ok || !set.StandbyReboot {
		return
	}
	set.Standby, set.StandbyReboot, set.Quarantine = false, false, ""
	t.setting(node, set)
}

// dropRecurring forgets the recurring monitors of a daemon that is gone.
func dropRecurring(n *Node, remember bool) {
	for name, h := range n.History {
		n.History[name] = h.withoutRecurring(name, remember, func(int64) bool { return true })
	}
}

// Join makes a node a member that follows orders. The node proposes it itself,
// after it has caught up with the log.
type Join struct {
	Node        string `json:"node"`
	Boot        uint64 `json:"boot"`
	Incarnation uint64 `json:"incarnation"`
	Version     string `json:"version,omitempty"`

	// Remember says that the last failures stay known: a daemon that restarts on the machine
	// on which a service has failed changes nothing of that.
	Remember bool `json:"remember,omitempty"`

	// Crashed says, for the history, that the daemon before this one was killed or has crashed.
	Crashed bool `json:"crashed,omitempty"`

	// Cold says that the cluster starts cold: the node hears none in the boot in which that has joined, itself included.
	Cold bool `json:"cold,omitempty"`

	// Continues means that a daemon which joined earlier is still running, so the cluster had no full outage.
	Continues bool `json:"continues,omitempty"`
}

// Lost says that a member fell silent on all links for the failure timeout. Seen is the
// state's index on which that was found: a node that joined after it is not meant. 0 skips
// that check.
type Lost struct {
	Node string `json:"node"`
	Boot uint64 `json:"boot"`
	Seen uint64 `json:"seen,omitempty"`

	Why   string `json:"why,omitempty"`   // for the history
	Heard int64  `json:"heard,omitempty"` // its last heartbeat, Unix milliseconds; for the history
}

// Leave asks that a node be drained so that it can go; Cancel takes it back.
type Leave struct {
	Node   string `json:"node"`
	Cancel bool   `json:"cancel,omitempty"`
	Reason string `json:"reason,omitempty"`
}

// Watched is a watchdog promise: the member's watchdog resets it unless a majority keeps
// confirming its membership. A timeout of 0 withdraws the promise. The node proposes it
// itself.
type Watched struct {
	Node        string `json:"node"`
	Boot        uint64 `json:"boot"`
	Incarnation uint64 `json:"incarnation"`
	Count       uint64 `json:"count"` // grows with each promise of this daemon, since they may arrive out of order
	TimeoutMS   int64  `json:"timeout-ms"`

	// Lease limits the promise: the node stays up if nothing that requires fencing runs there.
	Lease bool `json:"lease,omitempty"`
}

// Left says that a leaving node runs nothing any more and may go, or nothing but
// what the cluster may not stop there (Kept). Seen is the state's index on which
// that was found; 0 means whatever is true now.
type Left struct {
	Node string `json:"node"`
	Boot uint64 `json:"boot"`
	Kept []Kept `json:"kept,omitempty"`
	Seen uint64 `json:"seen,omitempty"`

	// Recalls says that what the agents of Kept have said of the node, such as promotion
	// scores, counts again when the node is back in the same boot.
	Recalls bool `json:"recalls,omitempty"`
}

// Forget removes a node that is down from the state.
type Forget struct {
	Node string `json:"node"`
	// Idle refuses that while resources may still run there (see [Kept]), or while it fences another node.
	Idle bool `json:"idle,omitempty"`
}
