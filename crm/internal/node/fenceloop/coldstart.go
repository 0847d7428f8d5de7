package fenceloop

import (
	"errors"
	"time"

	"github.com/holdfast-ha/holdfast/crm/control"
	"github.com/holdfast-ha/holdfast/crm/fencejob"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/fencing"
)

// lateNode queries the power status of a node that has not returned after a cold start, such as the last one of a
// cluster that was shut down node by node. If the node is off, its resources are recovered and it stays off.
//
// Invariant: nothing is switched, because the node may be booting. The controller fences it after dc-deadtime.
type lateNode struct {
	job
	loop     *Loop
	node     *state.Node
	begun    time.Time
	attempts int
}

// staleLimit is the greatest age of a power status that a device may report.
const staleLimit = time.Minute

// firstQuery is how long to wait, until an "off" cannot date from before the boot that ran the node's resources.
// The result of an operation shows that the boot had begun by then.
func (n *lateNode) firstQuery() time.Duration {
	wait := staleLimit
	for _, h := range n.node.History {
		for _, r := range h.Records {
			if r.LastChange > 0 {
				wait = min(wait, time.Unix(r.LastChange+1, 0).Add(staleLimit).Sub(n.begun))
			}
		}
	}
	return max(wait, longestPause)
}

// followColdStart starts one job for each node that the cluster waits for.
func (l *Loop) followColdStart() {
	if !l.in.View.Leading {
		return
	}
	for _, m := range l.in.View.Members {
		if !l.isLate(m.Name) {
			continue
		}
		key := "late node " + m.Name
		if l.accepted[key] {
			continue
		}
		l.accepted[key] = true
		n := &lateNode{loop: l, node: l.in.State.Nodes[m.Name], begun: l.in.Now}
		l.when(func() bool { return !l.isLate(m.Name) }, func() {
			delete(l.accepted, key)
			l.cancel(&n.job)
		})
		l.sleep(n.firstQuery(), n.attempt)
	}
}

// isLate reports whether this node leads a cluster that has started cold, and is waiting to fence the given node.
func (l *Loop) isLate(name string) bool {
	s := l.in.State
	n := s.Nodes[name]
	return n != nil && n.ColdStart != 0 && n.Phase == state.PhaseLost && s.Fencing[name] == nil &&
		l.in.View.Leading && !l.isUp(name) && control.FencingSuspended(s) == ""
}

func (n *lateNode) attempt() {
	l := n.loop
	if n.cancelled {
		return
	}
	n.attempts++
	a := &attempt{loop: l, job: &n.job, state: l.in.State, takeover: true, statusOnly: true, record: n.record, failed: n.failed, fencing: state.Fencing{
		ID: fencejob.TakeOverID(n.begun), Attempt: n.attempts, Target: n.node.Name, Boot: n.node.Boot,
		Action: string(fencing.Off), Reason: "it was already powered off when the cluster started", Begun: l.in.Now.UnixMilli(),
	}}
	a.start()
}

// record leaves a node that has booted again to its own join.
func (n *lateNode) record(a *attempt) {
	l, r := n.loop, *a.receipt
	a.powersOn = false
	a.proceed(nil)
	if r.Class != fencing.Power {
		n.failed(a, errors.New(r.Proof))
		return
	}
	off := &state.TakeOver{Reason: a.fencing.Reason, Begun: a.fencing.Begun, Receipt: r, FoundOff: true}
	l.request(Propose{state.Command{By: l.self, TakeOver: off}}, func(Done) {})
}

func (n *lateNode) failed(*attempt, error) {
	n.loop.sleep(min(fencejob.Backoff(n.attempts), longestPause), n.attempt)
}
