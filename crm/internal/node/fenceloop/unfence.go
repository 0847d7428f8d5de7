package fenceloop

import (
	"errors"
	"fmt"

	"github.com/holdfast-ha/holdfast/crm/fencejob"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/fencing"
)

// unfencing runs "on" of every device that could cut this node off. It runs on the node
// itself, so that it can not outlast the node's boot.
//
// Invariant: one unfencing runs at a time on this machine, across daemons, and nothing of
// it is still running when its outcome is reported. state.Unfence depends on that.
type unfencing struct {
	loop   *Loop
	state  *state.State // when the order was seen
	order  state.Unfence
	levels []fencing.Level
}

// acceptUnfencing starts each attempt that the log assigns to this daemon, once.
func (l *Loop) acceptUnfencing() {
	order, mine := l.unfenceOrder()
	if !mine || order.Attempt <= l.unfenceAttempt {
		return
	}
	l.unfenceAttempt = order.Attempt
	u := &unfencing{loop: l, state: l.in.State, order: order}
	l.lock(l.targets, l.self, func() { l.request(AwaitOldAgents{}, u.learnDevices) })
}

func (l *Loop) unfenceOrder() (state.Unfence, bool) {
	return fencejob.MineToUnfence(l.in.State, l.self, l.in.View.Boot, l.in.View.Incarnation)
}

func (u *unfencing) learnDevices(oldAgents Done) {
	if oldAgents.Err != nil {
		u.report(oldAgents.Err)
		return
	}
	u.loop.request(LearnDevices{u.state, u.order.Node}, u.catchUp)
}

// catchUp reads the log to its end: this node may have been paused, and fenced meanwhile.
func (u *unfencing) catchUp(learnt Done) {
	levels, problems := fencing.Unfencing(u.order.Node, learnt.Devices.List)
	if len(problems) > 0 {
		u.report(errors.New(problems[0].String()))
		return
	}
	u.loop.logProblems(learnt.Devices.Problems)
	if len(levels) == 0 {
		u.report(nil)
		return
	}
	u.levels = levels
	u.loop.request(Barrier{}, u.run)
}

func (u *unfencing) run(barrier Done) {
	if barrier.Err != nil {
		u.report(fmt.Errorf("cannot check whether this node is still a member: %w", barrier.Err))
		return
	}
	o := u.order
	if current, mine := u.loop.unfenceOrder(); !mine || current.Attempt != o.Attempt {
		u.report(errCancelled)
		return
	}
	u.loop.request(Unfence{fencing.Spec{
		ID:     fencing.OpID(fmt.Sprintf("unfence-%s-%d.%d/%d", o.Node, o.Boot, o.Incarnation, o.Attempt)),
		Target: o.Node, Boot: o.Boot, Action: fencing.On, Levels: u.levels, Timing: fencing.DefaultTiming(),
	}}, u.ended)
}

// ended reports the device's own reason: the operation's error says "is not fenced".
func (u *unfencing) ended(d Done) {
	if failed, ok := errors.AsType[fencing.Failed](d.Err); ok && len(failed.Reasons) > 0 {
		d.Err = fmt.Errorf("%s: %s", failed.Reasons[0].Device, failed.Reasons[0].Text)
	}
	u.report(d.Err)
}

func (u *unfencing) report(err error) {
	l, failure := u.loop, ""
	l.targets.unlock(l.self)
	if err != nil {
		failure = err.Error()
		l.log(Error, "unfencing of this node failed, so resources that require unfencing cannot start here", "attempt", u.order.Attempt, "error", err)
	} else {
		l.log(Info, "this node was unfenced", "attempt", u.order.Attempt)
	}
	l.request(Propose{state.Command{By: l.self, Unfenced: fencejob.Unfenced(u.order, failure, l.in.Now)}}, func(d Done) {
		if d.Err != nil {
			l.log(Warn, "the cluster no longer needs this unfencing", "reason", d.Err)
		}
	})
}
