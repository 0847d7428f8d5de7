package sim

import (
	"time"

	"github.com/holdfast-ha/holdfast/crm/fencejob"
	nodelease "github.com/holdfast-ha/holdfast/crm/internal/node/lease"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/fencing"
	"github.com/holdfast-ha/holdfast/fencing/builtin/watchdogonly"
	"github.com/holdfast-ha/holdfast/fencing/sbd"
	"github.com/holdfast-ha/holdfast/fencing/selffence"
)

// watchdogTimeout is the timeout of every watchdog.
const watchdogTimeout = 5 * time.Second

// feed restarts a machine's watchdog. The watchdog is hardware: when it expires the machine
// reboots, whatever the daemon does.
func (h *host) feed() {
	h.feeds, h.armed = h.feeds+1, h.boot
	feed, boot := h.feeds, h.boot
	h.w.after(watchdogTimeout, func() {
		if h.up && h.boot == boot && h.feeds == feed {
			h.reset("its watchdog expires")
		}
	})
}

// reset boots a machine, which often takes longer than the others wait.
func (h *host) reset(why string) {
	h.w.stats.Fencings++
	h.stop(why)
	h.w.after(h.w.between(2*time.Second, 25*time.Second), func() {
		if !h.broken {
			h.start()
		}
	})
}

// selfFencing is the part of a daemon that feeds the watchdog.
type selfFencing struct {
	watch    *selffence.Watch // nil: the watchdog was not started by this daemon
	asking   bool
	promises uint64

	lease     nodelease.Keeper
	suspended bool // the watchdog ignores feeding
}

// monotonic is a clock that nobody sets.
func (h *host) monotonic() time.Time { return h.clock().Add(-h.skew) }

// serviceWatchdog services the watchdog twice a second, and keeps the watchdog promise in the log.
func (d *daemon) serviceWatchdog() {
	d.after(500*time.Millisecond, d.serviceWatchdog)
	if d.watch == nil {
		if !d.h.w.opts.SBD || d.h.armed == d.h.boot { // the first daemon of a boot reads the timeout from the disks
			d.confirmMembership()
		}
		return
	}
	d.stepSelfFencing(selffence.Tick{})
	d.tickLease()
	if n := d.state.Nodes[d.h.name]; d.h.w.opts.Watchdogs && d.joined() && nodelease.LacksPromise(n, watchdogTimeout, d.view.Format) {
		d.promises++
		d.propose(state.Command{By: d.h.name, Watched: &state.Watched{
			Node: d.h.name, Boot: d.h.boot, Incarnation: d.inc, Count: d.promises, TimeoutMS: watchdogTimeout.Milliseconds(), Lease: true,
		}}, 0, func(reply) {})
	}
}

// confirmMembership asks a majority whether this node is a member and is not being fenced.
func (d *daemon) confirmMembership() {
	if d.h.w.opts.mutant.alwaysFeeds {
		d.feed()
	}
	if d.asking {
		return
	}
	d.asking = true
	asked := d.h.monotonic()
	d.barrier(proposalLimit, func(err error) {
		d.asking = false
		if err == nil && d.h.w.opts.Watchdogs && fencejob.WantsReboot(d.state.Fencing[d.h.name], d.h.boot) && !d.h.w.opts.mutant.alwaysFeeds {
			d.h.reset("it resets itself at the request of the majority")
			return
		}
		if !d.h.w.opts.mutant.alwaysFeeds && (err != nil || !d.state.MayFeedWatchdog(d.h.name)) {
			return
		}
		d.lease.Renew(asked)
		d.armWatchdog()
		d.stepSelfFencing(selffence.Vouched{Asked: asked})
	})
}

func (d *daemon) armWatchdog() {
	if d.watch == nil {
		d.h.feed()
		if d.h.w.opts.Watchdogs {
			d.lease.Attach(leasedWatchdog{d})
		}
		d.watch = selffence.New(selffence.Config{Disks: len(d.h.sbd), Fresh: sbd.Fresh(watchdogTimeout), Watchdog: watchdogTimeout})
	}
}

// stepSelfFencing steps the self-fencing machine. The feeding may be late, because the daemon can be
// paused just before it.
func (d *daemon) stepSelfFencing(e selffence.Event) {
	for _, effect := range d.watch.Step(d.h.monotonic(), e) {
		switch effect.(type) {
		case selffence.Feed:
			d.after(d.h.w.between(0, time.Millisecond), d.feed)
		case selffence.End:
			d.h.writeSlots(sbd.Ending)
			d.h.reset("it received a fencing request through the SBD disks")
		case selffence.Ask:
			d.confirmMembership()
		}
	}
}

// awaitWatchdog is the watchdog-only fence device: it waits until the target's watchdog has
// expired.
func (o *fenceOp) awaitWatchdog(x fencing.RunDevice) {
	r := fencing.DeviceResult{Attempt: x.Attempt, Outcome: fencing.Succeeded}
	n := o.d.state.Nodes[x.Target]
	wait := time.Millisecond
	if n == nil || n.Boot != x.Boot || n.Watchdog.TimeoutMS == 0 {
		r.Outcome, r.Reason = fencing.Failure, "it is not watched"
	} else {
		wait = watchdogonly.ResetTime(time.Duration(n.Watchdog.TimeoutMS) * time.Millisecond)
	}
	if o.d.h.w.opts.mutant.skipsWatchdogWait {
		wait = 0
	}
	o.d.after(wait, func() {
		if !o.stopped[x.Attempt] {
			o.stopped[x.Attempt] = true
			o.step(r)
		}
	})
}
