package sim

import (
	"time"

	"github.com/holdfast-ha/holdfast/crm/control"
	"github.com/holdfast-ha/holdfast/crm/fencejob"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/fencing"
	"github.com/holdfast-ha/holdfast/membership/core"
)

// pursuit is the fencing of the other one of two voters, for which the membership
// wishes: without a majority the log can not order it.
type pursuit struct {
	wish   core.TakeoverRequest
	begun  time.Time
	last   *shot
	proven bool // who is confirmed off is also switched on again
}

// pursue begins and ends it as the membership wishes.
func (d *daemon) pursue() {
	if d.view.Fence == d.pursuit.wish {
		return
	}
	if s := d.pursuit.last; s != nil && !d.pursuit.proven {
		s.void = true
		s.step(fencing.Cancel{Why: "the target is back"})
	}
	d.pursuit = &pursuit{wish: d.view.Fence, begun: d.clock()}
	if p := d.pursuit; p.wish.ID != 0 {
		wait := time.Duration(0)
		if p.wish.After == 0 {
			wait = control.RaceDelay(d.state, d.clock(), d.h.name, p.wish.Name, presence(d.view))
		}
		d.after(wait, func() { d.attempt(p, 1) })
	}
}

// pauseUnless waits for the next attempt, or until the target is heard in a later boot.
func (d *daemon) pauseUnless(wait time.Duration, reborn func() bool, then func()) {
	const tick = 200 * time.Millisecond
	if wait <= 0 || reborn() {
		then()
		return
	}
	d.after(min(tick, wait), func() { d.pauseUnless(wait-tick, reborn, then) })
}

func (d *daemon) attempt(p *pursuit, n int) {
	if d.pursuit != p {
		return
	}
	if d.busyWith(p.wish.Name) {
		d.after(200*time.Millisecond, func() { d.attempt(p, n) })
		return
	}
	p.last = &shot{d: d, pursuit: p, stopped: map[string]bool{}, f: state.Fencing{
		ID: fencejob.TakeOverID(p.begun), Target: p.wish.Name, Boot: p.wish.Boot, Attempt: n, Reason: p.wish.Reason + fencejob.Needed,
		Action: string(fencejob.Action(d.state.Config.Policy)),
	}}
	p.last.begin()
}

// revive switches on who may have been shot, and of whom nobody else knows, until he is
// heard: the host's disk has a note of it. A newer call replaces older ones.
func (d *daemon) revive(attempt int) {
	for _, target := range sortedKeys(d.h.shots) {
		up := d.view.Named(target).State == core.Up
		switch {
		case d.aims[target] != nil && !d.aims[target].op.Over(): // this daemon is at it
		case d.view.Fence.Name == target || fencejob.Hunted(d.state, target, d.view.Quorum):
		case fencejob.Settled(d.state, target, up, d.view.Right, d.view.Quorum, d.view.Voters(), attempt):
			delete(d.h.shots, target)
		case !up:
			d.switchOnBlindly(d.h.shots[target], attempt)
		}
	}
	if len(d.h.shots) > 0 {
		d.lookAfter(attempt + 1)
	}
}

func (d *daemon) lookAfter(attempt int) {
	d.noted++
	latest := d.noted
	d.after(fencejob.Backoff(attempt), func() {
		if latest == d.noted {
			d.revive(attempt)
		}
	})
}

func (d *daemon) switchOnBlindly(f state.Fencing, attempt int) {
	s := &shot{d: d, f: state.Fencing{ID: "revive", Target: f.Target, Boot: f.Boot, Attempt: attempt}, stopped: map[string]bool{}, revives: true}
	s.op = fencing.New(fencejob.Revive(f.Target, f.Boot, attempt, s.levels(fencing.Reboot)), d.clock())
	s.step(fencing.Tick{})
}

// finish switches on whom an earlier daemon was ordered to fence, for as long as
// there is no majority.
func (d *daemon) finish(attempt int) {
	if d.view.Quorum {
		return
	}
	for _, f := range fencejob.Unfinished(d.state, d.h.name, d.inc) {
		if d.view.Named(f.Target).State != core.Up {
			d.switchOnBlindly(f, attempt)
		}
	}
	d.after(fencejob.Backoff(attempt+1), func() { d.finish(attempt + 1) })
}

// busyWith says whether an ordered fencing of the target is being carried out here.
func (d *daemon) busyWith(target string) bool {
	for _, s := range d.shots {
		if s.f.Target == target && !s.op.Over() {
			return true
		}
	}
	return false
}

// succeed takes over, and has the target switched on again either way.
func (s *shot) succeed(r fencing.Receipt) {
	s.pursuit.proven = true
	c := state.Command{TakeOver: &state.TakeOver{Reason: s.f.Reason, Begun: s.pursuit.begun.UnixMilli(), Receipt: r, Wakes: s.wakes}}
	s.d.takeOver(r, c, func(error) { s.step(fencing.Recorded{}) })
}

// takeOver makes this node a majority, and c the first thing that it decides.
func (d *daemon) takeOver(r fencing.Receipt, c state.Command, then func(error)) {
	c.At, c.By = d.clock().UnixMilli(), d.h.name
	data, err := c.Encode()
	if err != nil {
		then(err)
		return
	}
	d.ask(proposalLimit, func(key uint64) core.Input {
		return core.TakeOver{Key: key, Name: r.Target, Boot: r.Boot, Data: data}
	}, func(a reply) {
		if a.err == nil {
			d.h.w.stats.Takeovers++
			d.h.w.log(d.h.name, "has taken over from %s", r.Target)
		}
		then(a.err)
	})
}
