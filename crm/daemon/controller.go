package daemon

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/crm/control"
	"github.com/holdfast-ha/holdfast/crm/internal/node/fenceloop"
	"github.com/holdfast-ha/holdfast/crm/internal/node/local"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/sleep"
	"github.com/holdfast-ha/holdfast/membership/core"
)

// proposalLimit bounds the wait for one proposal. It allows for a slow disk.
const proposalLimit = 10 * time.Second

// runController feeds the controller and carries out what it says. Its effects
// are proposals; while one is on its way the loop goes on.
func (d *Daemon) runController(ctx context.Context) {
	c := control.New(control.DefaultConfig(d.name))
	views, cancel := d.member.Watch()
	defer cancel()
	answers := make(chan control.Answered, 64)
	leads := make(chan uint64, 1)
	timer := time.NewTimer(time.Hour)
	defer timer.Stop()
	defer d.led.Store(nil) // after a panic, no other loop may act on this controller's last decision
	leading := uint64(0)
	step := func(ev control.Event) {
		now, last := time.Now(), d.decision.Load()
		d.carryOut(ctx, d.stepController(c, now, ev), answers, timer)
		if _, follows := ev.(control.Follow); follows {
			d.led.Store(nil)
			d.decision.Store(nil)
		} else if decision := d.decision.Load(); decision != last {
			d.led.Store(&local.Leadership{Term: leading, Decision: decision})
			d.machine.entries.Notify()
		}
		d.noteCrashLoops(crashLoops{c.Pauses(now), c.CrashLoops(now)})
	}
	for {
		changed := d.machine.Changed()
		began := time.Now()
		step(control.Changed{State: d.machine.State()})
		gather(ctx, time.Since(began))
		select {
		case <-ctx.Done():
			return
		case <-changed:
		case a := <-answers:
			step(append(control.Together{a}, drainAnswers(answers)...))
		case <-timer.C:
			step(control.Tick{})
		case term := <-leads:
			if term == leading {
				step(control.Changed{State: d.machine.State()})
				step(control.Lead{Term: term})
			}
		case v, ok := <-views:
			if !ok {
				return
			}
			switch {
			case v.Leading && leading != v.Term:
				leading = v.Term
				step(control.Follow{})
				go d.becomeLeader(ctx, v.Term, leads)
			case !v.Leading && leading != 0:
				leading = 0
				step(control.Follow{})
			}
			step(control.Members{Nodes: fenceloop.Presence(v), Format: v.Format})
		}
	}
}

// stepController publishes the step's decision, for which others may be waiting, and returns its effects.
func (d *Daemon) stepController(c *control.Controller, now time.Time, ev control.Event) []control.Effect {
	d.deciding.Lock()
	defer d.deciding.Unlock()
	c.SetClockOffset(d.clockOffset())
	effects := c.Step(now, ev)
	for _, e := range effects {
		if e, ok := e.(control.Decided); ok {
			d.decision.Store(e.Decision)
		}
	}
	return effects
}

// gather pauses after a slow decision, so that the next one sees many results at once. With
// thousands of resources, deciding after each result would use a whole processor and be no
// faster.
func gather(ctx context.Context, took time.Duration) {
	const quick, longest = 3 * time.Millisecond, 200 * time.Millisecond
	if took < quick {
		return
	}
	_ = sleep.For(ctx, min(2*took, longest))
}

// drainAnswers collects the other answers that have arrived, so that one decision sees them all.
func drainAnswers(answers <-chan control.Answered) control.Together {
	var all control.Together
	for {
		select {
		case a := <-answers:
			all = append(all, a)
		default:
			return all
		}
	}
}

// becomeLeader waits until all entries of earlier terms are applied here. Otherwise the
// controller would decide on a stale state.
func (d *Daemon) becomeLeader(ctx context.Context, term uint64, leads chan<- uint64) {
	for ctx.Err() == nil {
		v := d.member.View()
		if !v.Leading || v.Term != term {
			return
		}
		wait, cancel := context.WithTimeout(ctx, proposalLimit)
		err := d.member.Barrier(wait)
		cancel()
		if err == nil {
			select {
			case leads <- term:
			case <-ctx.Done():
			}
			return
		}
		_ = sleep.For(ctx, 50*time.Millisecond) // the view may lag behind what the barrier knows
	}
}

func (d *Daemon) carryOut(ctx context.Context, effects []control.Effect, answers chan<- control.Answered, timer *time.Timer) {
	for _, e := range effects {
		switch e := e.(type) {
		case control.Propose:
			go d.proposeFor(ctx, e, answers)
		case control.SuspendVote:
			go d.suspendVote(ctx, e, answers)
		case control.WakeAt:
			timer.Reset(max(time.Until(e.At), 10*time.Millisecond))
		case control.Note:
			d.log.Info(e.Text)
		}
	}
}

func (d *Daemon) proposeFor(ctx context.Context, p control.Propose, answers chan<- control.Answered) {
	a := control.Answered{Tag: p.Tag}
	if l := p.Command.Lost; l != nil {
		own := *l
		own.Heard = d.lastHeard(l.Node)
		p.Command.Lost = &own
	}
	data, err := d.encode(p.Command)
	if err == nil {
		err = d.screen(p.Command, data)
	}
	if err == nil {
		wait, cancel := context.WithTimeout(ctx, proposalLimit)
		defer cancel()
		out, perr := d.member.ProposeAsLeader(wait, p.Term, data)
		err = perr
		if err == nil {
			a.Outcome, _ = out.Value.(state.Outcome)
		}
	}
	if err != nil {
		a.Err = err.Error()
		if !errors.Is(err, core.ErrNotLeader) && ctx.Err() == nil {
			d.log.Warn("the controller's write to the cluster log got no response", "proposal", p.Tag, "error", err)
		}
	} else if r := a.Outcome.Refused; r != nil {
		d.log.Debug("the controller's write to the cluster log was refused", "proposal", p.Tag, "reason", r.Text)
	}
	select {
	case answers <- a:
	case <-ctx.Done():
	}
}

// suspendVote suspends the vote of a node that is off, so that the majority is counted without it.
func (d *Daemon) suspendVote(ctx context.Context, r control.SuspendVote, answers chan<- control.Answered) {
	a := control.Answered{Tag: r.Tag}
	wait, cancel := context.WithTimeout(ctx, proposalLimit)
	defer cancel()
	if err := d.member.SuspendVoteOf(wait, r.Node, r.Incarnation); err != nil {
		a.Err = err.Error()
	}
	select {
	case answers <- a:
	case <-ctx.Done():
	}
}

// unmanagedCache caches the decision that says which resources are unmanaged. A starting daemon asks
// that for each resource, and a thousand decisions would take longer than the failure timeout.
type unmanagedCache struct {
	mu   sync.Mutex
	last *control.Decision // or nil
}

// leftAlone reports whether a resource is unmanaged on this node.
func (d *Daemon) leftAlone(resource string) bool {
	h := &d.unmanagedCache
	h.mu.Lock()
	defer h.mu.Unlock()
	if now := time.Now(); !stillValid(h.last, d.machine.State(), resource, now.Add(d.clockOffset())) {
		is, err := d.Decision(now)
		if err != nil {
			return false
		}
		if h.last == nil || h.last.Index != is.Index || !h.last.At.Equal(is.At) { // a leader may serve the same one again
			h.last = is.OnlyLeftAlone()
		}
	}
	return h.last.LeavesAlone(resource, d.name)
}

// stillValid reports whether an earlier decision is still valid for a resource.
//
// Invariant: a change of the configuration, the operators' settings, the nodes or the resource
// invalidates it. In maintenance an operator may move an address to another node, and a stale
// decision would put it back.
func stillValid(d *control.Decision, s *state.State, resource string, now time.Time) bool {
	return d != nil && now.Sub(d.At).Abs() < time.Second && // rules may depend on the time
		d.Index >= max(s.Changed["config"], s.Changed["nodes"], s.Changed["rsc:"+resource])
}
