package daemon

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/executor"
	"github.com/holdfast-ha/holdfast/crm/internal/node/lease"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/fencing/sbd"
	"github.com/holdfast-ha/holdfast/fencing/watcher"
	"github.com/holdfast-ha/holdfast/internal/notify"
	"github.com/holdfast-ha/holdfast/internal/sleep"
	"github.com/holdfast-ha/holdfast/policy"
)

const (
	leaseTick = 250 * time.Millisecond
	leasePoll = 20 * time.Millisecond
	leaseWait = 2 * time.Second // how long protected work waits for a lease
)

var errRejoin = errors.New("the daemon restarts to rejoin the cluster")

// watchdogLease makes a [lease.Keeper] safe for concurrent use.
type watchdogLease struct {
	mu     sync.Mutex
	keeper lease.Keeper
	state  func() *state.State
}

func (d *Daemon) newLease() *watchdogLease {
	v := d.member.View()
	return &watchdogLease{state: d.machine.State, keeper: lease.Keeper{
		Node: d.name, Boot: v.Boot, Incarnation: v.Incarnation, Now: watcher.Now,
		Runs:     func() executor.Runs { return d.exec.Started() },
		Commands: func() bool { return d.jobs.Runs.Busy() || d.locks.Busy() },
	}}
}

func (l *watchdogLease) with(f func(*lease.Keeper)) {
	l.mu.Lock()
	defer l.mu.Unlock()
	f(&l.keeper)
}

// hold waits briefly until protected work may begin; see [lease.Keeper.Hold].
func (l *watchdogLease) hold(ctx context.Context) (release func(), ok bool) {
	ctx, cancel := context.WithTimeout(ctx, leaseWait)
	defer cancel()
	for {
		if l.with(func(k *lease.Keeper) { ok = k.Hold(l.state()) }); ok {
			return func() { l.with((*lease.Keeper).Release) }, true
		}
		if sleep.For(ctx, leasePoll) != nil {
			return nil, false
		}
	}
}

// admit is hold for an order of the log.
func (l *watchdogLease) admit(ctx context.Context, op *state.Operation) (release func(), ok bool) {
	var needed bool
	if l.with(func(k *lease.Keeper) { needed = k.Needs(l.state(), &op.Action) }); !needed {
		return func() {}, true
	}
	if release, ok = l.hold(ctx); ok && l.state().Pending[op.ID] == nil {
		release()
		return nil, false
	}
	return release, ok
}

// unleased returns the resources that must stop because the lease is lost.
func (l *watchdogLease) unleased() (resources map[string]bool) {
	l.with(func(k *lease.Keeper) { resources, _ = k.Lost(l.state()) })
	return resources
}

// RisksReset reports whether this node cannot renew its lease, and is reset unless its databases stop soon.
// That can also happen with quorum, while the nodes wait for a frozen leader.
func (c databaseCluster) RisksReset() (lost bool) {
	s := c.machine.State()
	c.lease.with(func(k *lease.Keeper) { _, lost = k.Lost(s) })
	n := s.Nodes[c.name]
	return lost || n != nil && n.Watchdog.Lease && !c.member.View().Quorum
}

// mustNotWait reports whether waiting for the log could delay a stop until the reset.
func (c databaseCluster) mustNotWait() (lapsed bool) {
	c.lease.with(func(k *lease.Keeper) { lapsed = k.Lapsed() })
	return lapsed && c.RisksReset()
}

// whileLeased returns a context that ends as soon as [databaseCluster.mustNotWait].
func (c databaseCluster) whileLeased(ctx context.Context) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(ctx)
	go func() {
		defer cancel()
		for !c.mustNotWait() {
			if sleep.For(ctx, leaseTick) != nil {
				return
			}
		}
	}()
	return ctx, cancel
}

func (d *Daemon) renewLease(ctx context.Context) error {
	asked := watcher.Now()
	err := d.rebootIfFenced(ctx)
	if err == nil {
		d.lease.with(func(k *lease.Keeper) { k.Renew(asked) })
	}
	return err
}

// runLease arms and suspends the watchdog, and ends jobs and lock holders when the lease is lost.
func (d *Daemon) runLease(ctx context.Context) {
	tick := time.NewTicker(leaseTick)
	defer tick.Stop()
	for notify.Wait(ctx, tick.C) == nil {
		if !d.member.Replayed() {
			continue
		}
		var lost bool
		d.lease.with(func(k *lease.Keeper) {
			s := d.machine.State()
			if err := k.Tick(s, time.Now()); err != nil {
				d.log.Error("cannot arm or feed the watchdog", "error", err)
			}
			_, lost = k.Lost(s)
		})
		if lost {
			why := d.name + " lost its watchdog lease"
			d.jobs.EndRuns(why)
			d.locks.Interrupt(errors.New(why))
		}
	}
}

// resetIfOverrun resets a machine whose protected resources have been recovered elsewhere.
func (d *Daemon) resetIfOverrun() {
	var overrun bool
	if d.lease.with(func(k *lease.Keeper) { overrun = k.Overrun(d.machine.State()) }); !overrun {
		return
	}
	d.log.Error("this machine is fencing itself now", "reason", "its resources outlived its watchdog lease; was the machine paused?")
	if err := d.cfg.Machine.End(sbd.Reset); err != nil {
		d.log.Error("self-fencing failed; stopping the resources instead", "error", err)
	}
}

func (d *Daemon) stopUnleased(ctx context.Context, a policy.Action) error {
	result := d.exec.EndWhile(ctx, a, func() bool { return len(d.lease.unleased()) > 0 })
	d.logEnded(a, result)
	if result.Status != agents.Done || result.Code != agents.OK {
		return errors.New(result.String())
	}
	return nil
}

// leasedWatchdog shares a watchdog between the watcher, which feeds and closes it, and the lease.
type leasedWatchdog struct {
	watcher.Watchdog
	lease *watchdogLease
}

func (l *watchdogLease) attach(w watcher.Watchdog) watcher.Watchdog {
	suspendable, ok := w.(lease.Watchdog)
	if !ok {
		suspendable = unstoppable{w}
	}
	l.with(func(k *lease.Keeper) { k.Attach(suspendable) })
	return leasedWatchdog{w, l}
}

func (w leasedWatchdog) detach() watcher.Watchdog {
	w.lease.with(func(k *lease.Keeper) { k.Attach(nil) })
	return w.Watchdog
}

// Disarm stops and closes the watchdog.
func (w leasedWatchdog) Disarm() error { return w.detach().Disarm() }

// Abandon closes the watchdog, and leaves it armed or suspended.
func (w leasedWatchdog) Abandon() error { return w.detach().Abandon() }

// unstoppable is the watchdog of a [watcher.Machine] that cannot suspend it.
type unstoppable struct{ watcher.Watchdog }

// Suspend fails.
func (unstoppable) Suspend() error { return errors.ErrUnsupported }

// Resume has nothing to do.
func (unstoppable) Resume() error { return nil }
