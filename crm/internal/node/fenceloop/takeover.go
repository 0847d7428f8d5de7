package fenceloop

import (
	"errors"
	"fmt"
	"time"

	"github.com/holdfast-ha/holdfast/crm/control"
	"github.com/holdfast-ha/holdfast/crm/fencejob"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/fencing"
	"github.com/holdfast-ha/holdfast/membership/core"
)

// takeover fences the other one of two voters, or one node of the other half of more.
// There is no majority that could order this, so the membership requests it. Attempts
// are repeated until one succeeds or the request is withdrawn.
type takeover struct {
	job
	loop      *Loop
	request   core.TakeoverRequest
	failure   error        // of the last attempt
	state     *state.State // when the request was seen
	begun     int64        // Unix milliseconds; part of the fencing's ID
	turns     fencing.Turns
	first     bool // this side has turn 0
	latest    *attempt
	attempts  int
	confirmed bool // the target is off
}

// TakeoverFailure says why the takeover that is under way has not fenced its target, or is "". No log
// can record that, for there is no majority.
func (l *Loop) TakeoverFailure() string {
	if t := l.takeover; t.failure != nil && !t.confirmed {
		return fmt.Sprintf("fencing of %s failed: %v", t.request.Name, t.failure)
	}
	return l.startFailure
}

// rebootPoll is how often a paused takeover checks whether its target has rebooted. It
// is also the shortest pause between attempts.
const rebootPoll = 200 * time.Millisecond

// followTakeoverRequest replaces the takeover when the request changes. A successful
// takeover ends the request too, and is not cancelled: it has yet to switch its target on.
func (l *Loop) followTakeoverRequest() {
	old, request := l.takeover, l.in.View.Fence
	if request == old.request {
		return
	}
	if !old.confirmed {
		l.cancel(&old.job)
		l.noteAbandoned(old)
	}
	l.takeover = &takeover{loop: l, request: request, begun: old.begun}
	if request.ID != 0 {
		l.takeover.start()
	}
}

// start waits for this side's turn in the race. Once a node of the other side is off, the race is decided.
func (t *takeover) start() {
	l, r := t.loop, t.request
	t.state = l.in.State
	t.begun = max(l.in.Now.UnixMilli(), t.begun+1) // no two takeovers share an ID
	if r.After == 0 && !l.hasLost(r.Name) {
		t.turns, t.first = l.raceTurns(l.in.View.Named(r.Name))
	}
	delay := t.turns.Wait(l.in.Now)
	l.log(Warn, "fencing the other node, to take over", "target", r.Name, "boot", r.Boot, "reason", r.Reason, "after", delay)
	t.attemptAfter(delay)
}

func (l *Loop) cutOffFrom(member string) bool {
	return l.in.CutOff != nil && l.in.CutOff(l.in.View.Named(member))
}

// attemptAfter pauses before the next attempt. The pause ends early when the target is
// heard in a later boot, which proves as much as a device could, or is newly reported off.
func (t *takeover) attemptAfter(pause time.Duration) {
	if pause <= 0 {
		t.attempt()
		return
	}
	l, over := t.loop, false
	wasOff := l.hasLost(t.request.Name)
	var poll func()
	poll = func() {
		over = over || t.cancelled || l.in.View.Named(t.request.Name).Boot > t.request.Boot
		if !over {
			l.sleep(rebootPoll, poll)
		}
	}
	l.sleep(rebootPoll, poll)
	l.sleep(pause, func() { over = true })
	l.when(func() bool { return over || !wasOff && l.hasLost(t.request.Name) }, func() {
		if over = true; l.isUp(t.request.Name) && l.in.View.Named(t.request.Name).Boot == t.request.Boot { // the contact has just returned, and the request ends at the next tick
			l.sleep(rebootPoll, t.attempt)
			return
		}
		t.attempt()
	})
}

func (t *takeover) attempt() {
	t.attempts++
	f := state.Fencing{
		ID: fencejob.TakeOverID(time.UnixMilli(t.begun)), Attempt: t.attempts, Target: t.request.Name, Boot: t.request.Boot,
		Action: string(fencejob.Action(t.state.Config.Policy)), Reason: t.request.Reason + fencejob.Needed,
	}
	a := &attempt{loop: t.loop, job: &t.job, state: t.state, fencing: f, takeover: true, turns: &t.turns, record: t.record, failed: t.failed}
	t.latest = a
	a.start()
}

// takeoverLevels returns those levels that a takeover may use.
//
// Invariant: with fencing switched off, or in maintenance of the cluster, no device is used unless a person orders it,
// or the log has ordered the fencing of this boot before. That one may be what has cost the majority.
//
// A node that is being removed uses none either: its daemon may end before it has switched the target on again.
func takeoverLevels(s *state.State, self, target string, boot uint64, all []fencing.Level) ([]fencing.Level, error) {
	if s.Nodes[self] == nil {
		return nil, errors.New("this node is being removed from the cluster, or has not joined it yet")
	}
	if why := takeoverSuspended(s, target, boot); why != "" {
		return nil, errors.New(why)
	}
	levels := fencing.PowerLevels(all)
	if len(levels) == 0 {
		return nil, fmt.Errorf("no device can power off %s, and storage fencing alone is not enough to take over", target)
	}
	return levels, nil
}

// takeoverSuspended says why a takeover may use no device against the target, or is "".
func takeoverSuspended(s *state.State, target string, boot uint64) string {
	if f := s.Fencing[target]; f != nil && f.Boot == boot {
		return ""
	}
	return control.FencingSuspended(s)
}

// record takes over. The target is switched on even if that fails, because there is then
// no majority without it.
//
// Invariant: the target has lost power. A node that is only cut off from its disks still
// runs, and could take over as well.
func (t *takeover) record(a *attempt) {
	r := *a.receipt
	if !r.Class.Dead() {
		a.proceed(fmt.Errorf("%s was isolated, but may still be running: taking over requires a power fence device", r.Target))
		return
	}
	t.confirmed = true
	cmd := state.Command{By: t.loop.self, TakeOver: &state.TakeOver{Reason: a.fencing.Reason, Begun: t.begun, Receipt: r, Wakes: a.powersOn}}
	t.loop.request(TakeOver{r, cmd}, func(d Done) {
		if d.Err != nil {
			a.log(Error, "the other node is off, but this node could not take over", "error", d.Err)
		}
		a.proceed(nil)
	})
}

func (t *takeover) failed(a *attempt, err error) {
	t.failure = err
	backoff := fencejob.Backoff(t.attempts)
	if !t.loop.hasLost(t.request.Name) {
		backoff += t.turns.Wait(t.loop.in.Now.Add(backoff))
	}
	a.log(Error, "fencing failed: this node stays without quorum, and resources that are already running stay up", "error", err, "next", backoff)
	t.attemptAfter(backoff)
}
