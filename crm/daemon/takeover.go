package daemon

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdfast-ha/holdfast/crm/control"
	"github.com/holdfast-ha/holdfast/crm/fencejob"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/fencing"
	"github.com/holdfast-ha/holdfast/membership/core"
)

// runTakeover fences the other one of two voters, or the other half of more, when the
// membership wishes for it. There is no majority then, so the log can not order that.
func (d *Daemon) runTakeover(ctx context.Context) {
	views, cancel := d.member.Watch()
	defer cancel()
	current := &pursuit{end: func() {}}
	for {
		select {
		case v, open := <-views:
			if !open {
				return
			}
			if v.Fence == current.wish {
				continue
			}
			if !current.proven.Load() { // who is confirmed off is also switched on again
				current.end()
			}
			running, end := context.WithCancel(ctx)
			current = &pursuit{wish: v.Fence, end: end}
			if v.Fence.ID != 0 {
				next := current
				d.work.Go(func() {
					defer end()
					d.pursue(ctx, running, next)
				})
			}
		case <-ctx.Done():
			return
		}
	}
}

// pursuit is the fencing of the other one, attempt by attempt.
type pursuit struct {
	wish   core.TakeoverRequest
	end    context.CancelFunc
	proven atomic.Bool
}

// pursue goes on until the target is fenced, or back.
func (d *Daemon) pursue(life, ctx context.Context, p *pursuit) {
	s := d.machine.State()
	wait := time.Duration(0)
	if p.wish.After == 0 {
		wait = control.RaceDelay(s, time.Now(), d.name, p.wish.Name, presence(d.member.View()))
	}
	log := d.log.With("target", p.wish.Name, "boot", p.wish.Boot)
	log.Warn("fencing the other node, to take over", "reason", p.wish.Reason, "after", wait)
	begun := time.Now().UnixMilli()
	f := state.Fencing{ID: fencejob.TakeOverID(time.UnixMilli(begun)), Target: p.wish.Name, Boot: p.wish.Boot, Reason: p.wish.Reason + fencejob.Needed}
	f.Action = string(fencejob.Action(s.Config.Policy))
	reborn := func() bool { return d.member.View().Named(p.wish.Name).Boot > p.wish.Boot }
	for {
		if !pauseUnless(ctx, wait, reborn) {
			return
		}
		f.Attempt++
		err := d.shoot(life, ctx, log, s, f, true, func(_ context.Context, r fencing.Receipt, wakes bool) error {
			if !r.Class.Dead() {
				return fmt.Errorf("%s is cut off, but may not be off: taking over needs a device that switches its power", r.Target)
			}
			p.proven.Store(true)
			err := d.takeOver(life, r, state.Command{TakeOver: &state.TakeOver{Reason: f.Reason, Begun: begun, Receipt: r, Wakes: wakes}})
			if err != nil { // then there is a majority only with the target
				log.Error("the other node is off, and this one could not take over", "error", err)
			}
			return nil
		})
		if err == nil || ctx.Err() != nil {
			return
		}
		wait = fencejob.Backoff(f.Attempt)
		log.Error("fencing failed: nobody takes over, and what runs goes on", "error", err, "next", wait)
	}
}

// pauseUnless waits for the next attempt, but no longer than until the target is heard in
// a later boot: that proves all that a device could. It is false when ctx has ended.
func pauseUnless(ctx context.Context, wait time.Duration, reborn func() bool) bool {
	next := time.After(wait)
	tick := time.NewTicker(200 * time.Millisecond)
	defer tick.Stop()
	for {
		select {
		case <-next:
			return true
		case <-ctx.Done():
			return false
		case <-tick.C:
			if reborn() {
				return true
			}
		}
	}
}

// TakeOver makes this node a majority on a person's word.
func (d *Daemon) TakeOver(ctx context.Context, r fencing.Receipt, who string, acceptLoss bool) error {
	d.log.Warn("a person says that the other node is off: taking over", "target", r.Target, "who", who, "accept-loss", acceptLoss)
	cmd := state.Command{By: who, TakeOver: &state.TakeOver{Reason: "confirmed by " + who, Receipt: r}}
	return d.takeOverBy(ctx, r, cmd, acceptLoss)
}

// takeOver makes this node a majority, and cmd the first thing that it decides.
func (d *Daemon) takeOver(ctx context.Context, r fencing.Receipt, cmd state.Command) error {
	cmd.By = d.name
	return d.takeOverBy(ctx, r, cmd, false)
}

func (d *Daemon) takeOverBy(ctx context.Context, r fencing.Receipt, cmd state.Command, force bool) error {
	ctx, cancel := context.WithTimeout(ctx, proposalLimit)
	defer cancel()
	cmd.At = time.Now().UnixMilli()
	data, err := cmd.Encode()
	if err != nil {
		return err
	}
	out, err := d.member.TakeOver(ctx, r.Target, r.Boot, data, force)
	if err != nil {
		return err
	}
	if answer, ok := out.Value.(state.Outcome); ok && answer.Refused != nil {
		return answer.Refused
	}
	return nil
}

// aims lets one fencing at a time be carried out for each target.
type aims struct {
	mu     sync.Mutex
	places map[string]chan struct{}
}

func (a *aims) take(ctx context.Context, target string) (release func(), err error) {
	a.mu.Lock()
	if a.places == nil {
		a.places = map[string]chan struct{}{}
	}
	place := a.places[target]
	if place == nil {
		place = make(chan struct{}, 1)
		a.places[target] = place
	}
	a.mu.Unlock()
	select {
	case place <- struct{}{}:
		return func() { <-place }, nil
	case <-ctx.Done():
		return nil, errors.Join(fmt.Errorf("another fencing of %s has not ended", target), ctx.Err())
	}
}
