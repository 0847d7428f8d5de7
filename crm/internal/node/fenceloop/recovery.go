package fenceloop

import (
	"time"

	"github.com/holdfast-ha/holdfast/crm/fencejob"
	"github.com/holdfast-ha/holdfast/crm/internal/fencerace"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/membership/core"
)

// startRecovery resumes what earlier daemons of this node left unfinished, according to
// their notes and according to the log.
func (l *Loop) startRecovery(notes []state.Fencing) {
	for _, f := range notes {
		n := &note{Fencing: f}
		l.notes[f.Target] = n
		l.followNote(n, 1)
	}
	l.followUnfinished(1)
}

// followNote checks a note at growing intervals until it is removed or replaced. It holds
// the target's lock during a check, so it never switches on what an attempt is switching off.
func (l *Loop) followNote(n *note, round int) {
	if !l.isCurrent(n) || n.forNext {
		return
	}
	l.sleep(fencejob.Backoff(round), func() {
		l.lock(l.targets, n.Target, func() {
			l.checkNote(n, round, func() {
				l.targets.unlock(n.Target)
				l.followNote(n, round+1)
			})
		})
	})
}

func (l *Loop) checkNote(n *note, round int, then func()) {
	switch {
	case !l.isCurrent(n):
	case l.shouldBeOff(n.Target):
	case !l.in.Now.Before(n.until) && fencejob.NoteObsolete(l.in.State, l.in.View, n.Target, round):
		l.retireNote(n)
	default:
		l.powerOnBlindly(n.Fencing, round, then)
		return
	}
	then()
}

// lateOffLimit is the least time that a device gets to carry out an "off" that nobody waits for any more.
const lateOffLimit = time.Minute

// retireNote removes a note that this daemon no longer needs. One of two voters keeps it for a while: a
// late "off" may still hit the target, and the next daemon would have neither a majority nor the right to take over.
func (l *Loop) retireNote(n *note) {
	if l.in.View.Voters() != 2 || !l.isUp(n.Target) {
		l.removeNote(n)
		return
	}
	n.forNext = true
	l.sleep(max(lateOffLimit, fencerace.DeviceTime(l.in.State, n.Target).Turn()), func() { l.removeNote(n) })
}

// followUnfinished switches on the targets of reboots that the log had assigned to an
// earlier daemon of this node. It ends when there is a majority, which assigns them anew.
func (l *Loop) followUnfinished(round int) {
	l.sleep(fencejob.Backoff(round), func() {
		if !l.in.View.Quorum {
			l.powerOnUnfinished(fencejob.Unfinished(l.in.State, l.self, l.in.View.Incarnation), round)
		}
	})
}

func (l *Loop) powerOnUnfinished(rest []state.Fencing, round int) {
	if len(rest) == 0 {
		l.followUnfinished(round + 1)
		return
	}
	l.powerOnBlindly(rest[0], round, func() { l.powerOnUnfinished(rest[1:], round) })
}

// followOrphans switches on the targets of reboots whose executor has lost power, if there is no majority to assign them anew.
func (l *Loop) followOrphans() {
	if l.in.View.Quorum {
		l.orphanRound = 0
		return
	}
	for _, m := range l.in.View.Members {
		for _, f := range fencejob.Unfinished(l.in.State, m.Name, 0) {
			if m.Off && f.Target != l.self && !l.isUp(f.Target) && !l.adopting {
				l.adopting, l.orphanRound = true, l.orphanRound+1
				l.powerOnBlindly(f, l.orphanRound, func() { l.sleep(fencejob.Backoff(l.orphanRound), func() { l.adopting = false }) })
			}
		}
	}
}

// powerOnBlindly switches on a node that may be off; that does no harm if it is on. It is
// cancelled when the node is heard or is to be fenced, so that a slow device
// does not delay the node's next fencing.
//
// Invariant: a machine that a person has switched off stays off. Somebody may be working on it.
func (l *Loop) powerOnBlindly(f state.Fencing, round int, then func()) {
	unwanted := func() bool {
		return l.isUp(f.Target) || l.shouldBeOff(f.Target) || fencejob.OffByHand(l.in.State, f.Target, f.Boot)
	}
	if unwanted() || l.recovering[f.Target] {
		then()
		return
	}
	j, ended := &job{}, false
	l.recovering[f.Target] = true
	l.when(func() bool { return ended || unwanted() }, func() { l.cancel(j) })
	l.log(Warn, "an interrupted fencing may have left a node off: switching it on", "target", f.Target, "boot", f.Boot, "attempt", round)
	l.powerOn(j, l.in.State, fencejob.BlindPowerOn(f.Target, f.Boot, round, nil), func(stillOff string) {
		ended = true
		delete(l.recovering, f.Target)
		if stillOff != "" && !j.cancelled {
			l.log(Error, "cannot switch the node on", "target", f.Target, "error", stillOff)
		}
		then()
	})
}

// shouldBeOff reports whether a takeover or a majority wants the node fenced.
func (l *Loop) shouldBeOff(node string) bool {
	takesOver := l.in.View.Fence.Name == node && takeoverSuspended(l.in.State, node, l.in.View.Fence.Boot) == ""
	return takesOver || fencejob.BeingFenced(l.in.State, node, l.in.View.Quorum)
}

func (l *Loop) isUp(node string) bool { return l.in.View.Named(node).State == core.Up }
