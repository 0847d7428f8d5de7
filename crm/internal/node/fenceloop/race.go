package fenceloop

import (
	"cmp"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/fault"
	"github.com/holdfast-ha/holdfast/crm/internal/fencerace"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/fencing"
	"github.com/holdfast-ha/holdfast/membership/core"
)

// keptStates bounds Loop.states while another voter lags.
const keptStates = 32

// followSharedState keeps the states since the newest one that all other voters have reported as applied.
func (l *Loop) followSharedState() {
	if len(l.states) == 0 || l.states[len(l.states)-1] != l.in.State {
		l.states = append(l.states, l.in.State)
	}
	lags := func(m core.MemberView) bool { return m.Voter && m.Name != l.self && m.Applied < l.states[1].Index }
	for len(l.states) > 1 && !slices.ContainsFunc(l.in.View.Members, lags) {
		l.states = slices.Delete(l.states, 0, 1)
	}
	if len(l.states) > keptStates {
		l.states = slices.Delete(l.states, 1, 2)
	}
}

// abandonedRace describes the latest race that ended because the contact returned. A request that a device has
// accepted by then still takes effect.
type abandonedRace struct {
	until    time.Time // of that risk
	target   string    // the node to which this node was sending "off", if any
	targeted bool      // the other side had a turn
}

func (l *Loop) noteAbandoned(t *takeover) {
	if t.turns.Every == 0 {
		return
	}
	turn, now := t.turns.Every/2, l.in.Now
	r := &l.abandoned
	if now.After(r.until) {
		*r = abandonedRace{}
	}
	r.until = now.Add(turn)
	r.targeted = r.targeted || !t.first || now.Sub(t.turns.First) >= turn
	if t.latest != nil && l.attempts[t.latest.id] != nil {
		r.target = t.request.Name
	}
}

// isTargeted reports whether an abandoned race may still cost this node its power. After a restart of the daemon, only the log knows.
func (l *Loop) isTargeted(by string) bool {
	n := l.in.State.Nodes[by]
	return l.abandoned.targeted && l.in.Now.Before(l.abandoned.until) || n != nil && len(n.Faults().Of(fault.PendingOff)) > 0
}

// silence is the latest time in which an even number of voters had no majority, and this node had no contact with one of them.
type silence struct {
	peer  core.MemberView // as last seen without contact
	ended time.Time       // of the latest silence that was long enough for a takeover
}

// followSilences notices that a peer may have begun a takeover. The contact can return before this node begins its own.
func (l *Loop) followSilences() {
	v := l.in.View
	for _, m := range v.Members {
		switch s := l.silences[m.Name]; {
		case !m.Voter || m.Name == l.self:
		case m.State != core.Up && (v.Voters() == 2 || !v.Quorum && v.Voters()%2 == 0): // with a hung disk, Quorum is out of date
			if n, me := l.in.State.Nodes[m.Name], l.in.State.Nodes[l.self]; m.Boot == 0 && n != nil && me != nil && me.Boot == v.Boot && me.Phase == state.PhaseMember {
				m.Boot = n.Boot // this daemon has restarted, perhaps during a race
			}
			if s.peer.State == core.Unknown && s.peer.Boot == m.Boot {
				m.Contact = cmp.Or(s.peer.Contact, m.Contact) // the first heartbeats arrive before the peer counts as up
			}
			l.silences[m.Name] = silence{peer: m, ended: s.ended}
		case m.State == core.Up && !s.peer.Contact.IsZero():
			if m.Boot == s.peer.Boot && l.in.Now.Sub(s.peer.Contact) > v.FailureTimeout/2 {
				s.ended = l.in.Now
			}
			l.silences[m.Name] = silence{ended: s.ended}
		}
	}
}

// mayHaveRaced reports whether an "off" may still arrive that a peer sent during a silence, or during a pause of this daemon.
func (l *Loop) mayHaveRaced(peer string) bool {
	v, since := l.in.View, l.in.Now.Add(-fencerace.DeviceTime(l.in.State, l.self).Turn())
	return l.silences[peer].ended.After(since) || v.Voters()%2 == 0 && v.Resumed.After(since)
}

// mayHitUs reports whether a running node may have an "off" on its way to this node. If it were fenced now,
// both could lose power, and neither could switch the other on.
func (l *Loop) mayHitUs(node string) bool {
	ours, theirs := l.in.State.Fencing[node], l.in.State.Fencing[l.self]
	if ours != nil && theirs != nil && theirs.Running && theirs.Executor == node && cmp.Or(cmp.Compare(theirs.Since, ours.Since), cmp.Compare(l.self, node)) < 0 {
		return true // each was ordered to fence the other, and the earlier order goes first
	}
	racing := l.in.View.Fence.Name == node && l.in.View.Quorum // the contact is returning
	return racing || l.isUp(node) && (l.isTargeted(node) || l.mayHaveRaced(node))
}

// hasLost reports whether a member has lost power, and has left no request behind that could still hit this node.
func (l *Loop) hasLost(member string) bool {
	m, t := l.in.View.Named(member), l.takeover
	w := l.power.of(m)
	hadTurn := t.turns.Every > 0 && !t.first && w != nil && w.askedAt.UnixMilli() > t.begun // it may still have had power when the race had begun
	return m.Off && !hadTurn && !l.isTargeted(member) && !l.mayHaveRaced(member) && l.in.State.Fencing[l.self] == nil
}

// PendingOff names a node that may still lose power by an abandoned request of this node, and says until when.
func (l *Loop) PendingOff() (target string, until time.Time) {
	return l.abandoned.target, l.abandoned.until
}

// MayDrain is false while an abandoned request may still power off another node. If this node left, its services would
// move there, and nobody would switch that node on again.
func (l *Loop) MayDrain() bool {
	return l.abandoned.target == "" || !l.in.Now.Before(l.abandoned.until)
}

// raceTurns returns this node's turns in the race against the side of target, and whether they include the very first one.
func (l *Loop) raceTurns(target core.MemberView) (turns fencing.Turns, first bool) {
	v := l.in.View
	r := fencerace.Race{State: l.in.State, Shared: l.states[0], Begun: l.in.Now, Ours: []string{l.self}, CutOff: l.cutOffFrom(target.Name)}
	r.Targeted = l.isTargeted(target.Name)
	// A daemon that was paused, or that waited for a kernel which still answers, notices the loss later than its opponent.
	if lost := target.Contact.Add(v.FailureTimeout); !target.Contact.IsZero() && lost.Before(r.Begun) {
		r.Begun = lost
	}
	// After a pause, this daemon has answered old heartbeats. The opponent may count them as a later contact.
	if heard := target.LastHeard; !target.Contact.IsZero() && heard.Sub(target.Contact) > time.Second && l.in.Now.Sub(heard) > v.FailureTimeout/2 {
		r.Begun, r.Unsure = heard.Add(v.FailureTimeout), true
	}
	for _, m := range v.Members {
		switch {
		case !m.Voter || m.Name == l.self:
		case m.State == core.Up && m.Name != target.Name:
			r.Ours = append(r.Ours, m.Name)
		default:
			r.Theirs = append(r.Theirs, m.Name)
		}
	}
	r.AddMembers(l.isUp)
	turns = r.Turns()
	return turns, turns.First.Equal(r.Begun)
}
