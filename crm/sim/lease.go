package sim

import (
	"errors"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crm/executor"
	nodelease "github.com/holdfast-ha/holdfast/crm/internal/node/lease"
	"github.com/holdfast-ha/holdfast/crm/state"
)

// leaseWait is how long an order waits for a lease.
const leaseWait = 2 * time.Second

func (d *daemon) newLease() nodelease.Keeper {
	h := d.h
	return nodelease.Keeper{
		Node: h.name, Boot: h.boot, Incarnation: d.inc, Now: h.monotonic,
		Runs: func() executor.Runs {
			if h.w.opts.mutant.suspendsWhileBusy && !d.view.Quorum {
				return nil
			}
			return h.runs
		},
		Commands: func() bool {
			for _, p := range h.processes {
				if p.end == nil {
					return true
				}
			}
			return slices.ContainsFunc(h.w.apps.commands, func(c *command) bool { return c.h == h && c.lives() })
		},
	}
}

func (d *daemon) tickLease() {
	if !d.h.w.opts.Watchdogs {
		return
	}
	_ = d.lease.Tick(d.state, d.clock()) // arming and feeding never fail here
	if _, lost := d.lease.Lost(d.state); lost {
		d.h.haltAll("it lost its watchdog lease")
		d.h.endCommands()
	}
	d.runJobs()
}

func (d *daemon) unleased() map[string]bool {
	resources, _ := d.lease.Lost(d.state)
	return resources
}

// admit carries out an order under the lease.
func (d *daemon) admit(op *state.Operation, until time.Time, done func()) {
	switch o := &d.h.w.opts; {
	case !o.Watchdogs || o.mutant.startsUnleased || !d.lease.Needs(d.state, &op.Action):
		d.carryOut(op, done)
	case d.state.Pending[op.ID] != nil && d.lease.Hold(d.state):
		d.carryOut(op, func() {
			d.lease.Release()
			done()
		})
	case d.state.Pending[op.ID] != nil && d.h.monotonic().Before(until):
		d.after(20*time.Millisecond, func() { d.admit(op, until, done) })
	default:
		d.report(op.Action.HistoryID, state.Result{Op: op.ID, Resource: op.Action.HistoryID, Void: true})
		done()
	}
}

// rejoin restarts the daemon of a node that stayed up while its lease expired.
func (d *daemon) rejoin() {
	d.h.w.log(d.h.name, "restarts its daemon to rejoin")
	d.h.restartDaemon(50 * time.Millisecond)
}

func (d *daemon) feed() {
	if !d.suspended {
		d.h.feed()
	}
}

// leasedWatchdog is the host's watchdog as a [nodelease.Watchdog].
type leasedWatchdog struct{ d *daemon }

// Timeout is the same on all hosts.
func (leasedWatchdog) Timeout() time.Duration { return watchdogTimeout }

// Feed restarts the countdown.
func (l leasedWatchdog) Feed() error {
	l.d.feed()
	return nil
}

// Suspend cancels the countdown. For every fifth seed, the driver cannot do that.
func (l leasedWatchdog) Suspend() error {
	if l.d.h.w.opts.Seed%5 == 0 {
		return errors.ErrUnsupported
	}
	l.d.suspended = true
	l.d.h.feeds++
	return nil
}

// Resume starts a countdown.
func (l leasedWatchdog) Resume() error {
	l.d.suspended = false
	return l.Feed()
}
