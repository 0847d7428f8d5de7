package sim

import (
	"time"

	"github.com/holdfast-ha/holdfast/crm/fencejob"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/fencing"
	"github.com/holdfast-ha/holdfast/fencing/builtin/watchdogonly"
	"github.com/holdfast-ha/holdfast/fencing/sbd"
	"github.com/holdfast-ha/holdfast/fencing/selffence"
)

// bite is the timeout of every watchdog.
const bite = 5 * time.Second

// feed begins the count of a machine's watchdog anew. It is hardware: whatever
// happens to the daemon, it bites, and the machine boots.
func (h *host) feed() {
	h.meals++
	meal, boot := h.meals, h.boot
	h.w.after(bite, func() {
		if h.up && h.boot == boot && h.meals == meal {
			h.reset("its watchdog bites")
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

// life is the part of a daemon that feeds its watchdog while it may.
type life struct {
	watch  *selffence.Watch // nil: the watchdog was not started by this daemon
	asking bool
	vows   uint64
}

// monotonic is a clock that nobody sets.
func (h *host) monotonic() time.Time { return h.clock().Add(-h.skew) }

// live looks after the watchdog twice a second, and tells the others of it.
func (d *daemon) live() {
	d.after(500*time.Millisecond, d.live)
	if d.watch == nil {
		d.askToLive()
		return
	}
	d.judge(selffence.Tick{})
	if n := d.state.Nodes[d.h.name]; d.joined() && n.Watchdog.TimeoutMS != bite.Milliseconds() {
		d.vows++
		d.propose(state.Command{By: d.h.name, Watched: &state.Watched{
			Node: d.h.name, Boot: d.h.boot, Incarnation: d.inc, Count: d.vows, TimeoutMS: bite.Milliseconds(),
		}}, 0, func(reply) {})
	}
}

// askToLive asks the cluster whether this node is a member that nobody fences.
func (d *daemon) askToLive() {
	if d.asking {
		return
	}
	d.asking = true
	asked := d.h.monotonic()
	d.barrier(proposalLimit, func(err error) {
		d.asking = false
		n := d.state.Nodes[d.h.name]
		if err == nil && fencejob.Condemns(d.state.Fencing[d.h.name], d.h.boot) && !d.h.w.opts.mutant.immortal {
			d.h.reset("it does what the majority wants")
			return
		}
		if !d.h.w.opts.mutant.immortal && (err != nil || n == nil || n.Phase != state.PhaseMember || d.state.Fencing[d.h.name] != nil) {
			return
		}
		if d.watch == nil {
			d.h.feed()
			d.watch = selffence.New(selffence.Config{Fresh: sbd.Fresh(bite), Watchdog: bite})
		}
		d.judge(selffence.Vouched{Asked: asked})
	})
}

// judge carries out what is decided on an event. A meal may be late: the daemon can
// be paused just before it.
func (d *daemon) judge(e selffence.Event) {
	for _, effect := range d.watch.Step(d.h.monotonic(), e) {
		switch effect.(type) {
		case selffence.Feed:
			d.after(d.h.w.between(0, time.Millisecond), d.h.feed)
		case selffence.Ask:
			d.askToLive()
		}
	}
}

// awaitWatchdog is the fence device that waits until a target's watchdog has bitten.
func (o *fenceOp) awaitWatchdog(x fencing.RunDevice) {
	r := fencing.DeviceResult{Attempt: x.Attempt, Outcome: fencing.Succeeded}
	n := o.d.state.Nodes[x.Target]
	wait := time.Millisecond
	if n == nil || n.Boot != x.Boot || n.Watchdog.TimeoutMS == 0 {
		r.Outcome, r.Reason = fencing.Failure, "it is not watched"
	} else {
		wait = watchdogonly.ResetTime(time.Duration(n.Watchdog.TimeoutMS) * time.Millisecond)
	}
	if o.d.h.w.opts.mutant.hasty {
		wait = 0
	}
	o.d.after(wait, func() {
		if !o.stopped[x.Attempt] {
			o.stopped[x.Attempt] = true
			o.step(r)
		}
	})
}
