package sim

import (
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/holdfast-ha/holdfast/crm/fencejob"
	"github.com/holdfast-ha/holdfast/fencing"
	"github.com/holdfast-ha/holdfast/policy"
)

// power is the fence device: a switch that has a line of its own to every host.
type power struct {
	takes     time.Duration   // longest time until an accepted "off" or "on" takes effect, without a fault
	longest   time.Duration   // the same with the faults of this run
	stale     time.Duration   // age of the state that a status reports
	delays    string          // pcmk_delay_base
	lostRace  map[bootOf]bool // boots that a takeover has ended
	dead      time.Time       // until then it neither acts nor answers
	failing   time.Time       // until then it refuses every request
	slow      time.Duration   // longest time until it acts
	late      time.Duration   // how long after it acted it answers
	lies      time.Time       // until then it acknowledges "off" without acting
	mute      time.Time       // until then it acts but does not answer
	flaky     time.Time       // until then it refuses half of the requests
	noPowerOn time.Time       // until then it refuses "on"
	blind     time.Time       // until then it reports every plug as off, and does not act
	bars      *host           // this host cannot unfence
	swaps     [2]*host        // the plugs of these two are swapped
}

// quickDevice is the longest time that the device of most runs needs.
const quickDevice = 500 * time.Millisecond

// These kinds of fault describe the device for the whole run. For is the time.
const (
	deviceTime  = "device-time"  // an accepted request takes effect up to so much later
	deviceStale = "device-stale" // a status is so old
	deviceDelay = "device-delay" // pcmk_delay_base for NODE
)

var deviceKinds = []string{deviceTime, deviceStale, deviceDelay}

// drawDevice gives one run in three a power device that needs up to a minute, and as many a stale status or a static delay.
func drawDevice(o Options) (faults []Fault) {
	rng := rand.New(rand.NewPCG(o.Seed, 49))
	if o.Watchdogs || o.SBD || o.Disks {
		return nil
	}
	if rng.IntN(3) == 0 && !o.Clients && !o.Jobs && !o.Rolls && !o.Files && !o.Tickets {
		faults = append(faults, Fault{Kind: deviceTime, For: []time.Duration{1, 2, 3, 5, 5, 10, 10, 30, 60}[rng.IntN(9)] * time.Second})
	}
	if rng.IntN(3) == 0 {
		faults = append(faults, Fault{Kind: deviceStale, For: time.Duration(rng.Int64N(int64(1500 * time.Millisecond)))})
	}
	if rng.IntN(3) == 0 {
		faults = append(faults, Fault{Kind: deviceDelay, For: 5 * time.Second, Node: 1 + rng.IntN(o.Nodes)})
	}
	return faults
}

func newPower(faults []Fault) power {
	p := power{takes: quickDevice, longest: quickDevice, lostRace: map[bootOf]bool{}}
	for _, f := range faults {
		switch f.Kind {
		case deviceTime:
			p.takes, p.longest = f.For, max(p.longest, f.For)
		case deviceStale:
			p.stale = f.For
		case deviceDelay:
			p.delays = fmt.Sprintf("n%d:%v", f.Node, f.For)
		case "fence-slow":
			p.longest = max(p.longest, 16*time.Second) // 8 s to act, and 8 s to answer
		}
	}
	return p
}

// configure describes the device in the configuration.
func (p *power) configure(c *policy.Config) {
	device := &c.Resources[0]
	c.Options[0].Pairs[0].Value = fmt.Sprint(int((20*time.Second + p.takes).Seconds()), "s")
	if p.longest != 10*time.Second { // the default has to cover this time
		device.Meta = append(device.Meta, params("power-meta", "fence-time", fmt.Sprint(p.longest.Milliseconds(), "ms"))...)
	}
	if p.delays != "" {
		device.Params = append(device.Params, params("power-delay", "pcmk_delay_base", p.delays)...)
	}
}

// extraTime extends the time limits of invariants by what a slow device adds: three turns of a race, then "off" and "on".
func (p *power) extraTime() time.Duration { return 7 * (p.longest - quickDevice) }

// grace is how long after a fault a node may still be fenced for it.
func (w *world) grace() time.Duration { return faultGrace + w.power.extraTime() }

// refuses is why the device does nothing and says so, or "".
func (p *power) refuses(w *world, action fencing.Action) string {
	switch {
	case w.mistyped():
		return "a parameter is invalid"
	case p.failing.After(w.now), p.flaky.After(w.now) && w.rng.IntN(2) == 0:
		return "the device refuses"
	case p.noPowerOn.After(w.now) && action == fencing.On:
		return "the device cannot power the node on"
	}
	return ""
}

// useDevice runs the device once for a fencing.
func (w *world) useDevice(s *fenceOp, x fencing.RunDevice) {
	seen := s.d.node.View().Named(x.Target).Boot
	w.callDevice(s.d, x, func() fencing.Outcome { return w.press(s, x, seen) }, func(o fencing.Outcome, why string) {
		if !s.stopped[x.Attempt] {
			s.stepAfterLatest(fencing.DeviceResult{Attempt: x.Attempt, Outcome: o, Reason: why})
		}
	})
}

// callDevice sends a request to the device, and calls answer once. The device carries out an accepted request even if
// the sender has cancelled it or has lost power.
func (w *world) callDevice(d *daemon, x fencing.RunDevice, act func() fencing.Outcome, answer func(fencing.Outcome, string)) {
	p, answered := &w.power, false
	reply := func(after time.Duration, o fencing.Outcome, why string) {
		d.after(after, func() {
			if !answered {
				answered = true
				answer(o, why)
			}
		})
	}
	reply(x.Timeout, fencing.TimedOut, "no answer")
	if p.dead.After(w.now) {
		return
	}
	if why := p.refuses(w, x.Action); why != "" {
		reply(w.between(10*time.Millisecond, quickDevice), fencing.Failure, why)
		return
	}
	takes := p.takes
	if x.Action == fencing.Status {
		takes = min(takes, 2*time.Second)
	}
	w.after(w.between(50*time.Millisecond, max(p.slow, takes)), func() {
		if o := act(); !p.mute.After(w.now) {
			reply(w.between(0, max(p.late, 100*time.Millisecond)), o, "")
		}
	})
}

// press carries out a device's action. seen is the boot in which the fencing node had heard the
// target when it made the request.
func (w *world) press(s *fenceOp, x fencing.RunDevice, seen uint64) fencing.Outcome {
	switch blind := w.power.blind.After(w.now); {
	case w.opts.Disks && !blind:
		return w.cut(s, x, seen)
	case x.Action == fencing.Status:
		return w.powerStatus(x.Target)
	case blind:
		return fencing.Succeeded
	}
	target := w.power.plugged(w.host(x.Target))
	switch x.Action {
	case fencing.Off:
		if w.power.lies.After(w.now) {
			return fencing.Succeeded
		}
		if target.name == x.Target { // I7 does not apply to a host that is hit by mistake
			w.truth.checkFencing(w, s, target, seen)
		}
		w.checkRace(s, target)
		target.stop("fenced by " + s.d.h.name)
	case fencing.On:
		if !target.broken {
			target.start()
		}
	}
	return fencing.Succeeded
}

// powerStatus is the device's report on a node. A recent change is not visible yet.
func (w *world) powerStatus(name string) fencing.Outcome {
	h := w.power.plugged(w.host(name))
	on := h.up && w.now.Sub(h.booted) >= w.power.stale || !h.up && w.now.Sub(h.silent) < w.power.stale
	if on && !w.power.blind.After(w.now) && !w.opts.mutant.trustsDevice {
		return fencing.IsOn
	}
	return fencing.IsOff
}

// checkRace is I49: a node that has lost a race does not power off a node of the winning side.
func (w *world) checkRace(s *fenceOp, target *host) {
	if !s.Takeover || !target.up {
		return
	}
	if w.power.lostRace[bootOf{s.d.h.name, s.d.view.Boot}] {
		w.violate("I49", "%s was powered off by a request of %s, which had already lost the race", target.name, s.d.h.name)
	}
	w.power.lostRace[bootOf{target.name, target.boot}] = true
}

// plugged is the host that has its power from the plug of h.
func (p *power) plugged(h *host) *host {
	switch h {
	case p.swaps[0]:
		return p.swaps[1]
	case p.swaps[1]:
		return p.swaps[0]
	}
	return h
}

func (w *world) host(name string) *host {
	for _, h := range w.hosts {
		if h.name == name {
			return h
		}
	}
	return nil
}

// mistyped says whether the device has parameters by which it cannot work.
func (w *world) mistyped() bool {
	for _, d := range fencejob.Devices(w.truth.state.Config.Policy) {
		if d.Params["refuse"] != "" {
			return true
		}
	}
	return false
}

// deviceDeleted says whether the configuration has no fence device.
func (w *world) deviceDeleted() bool { return len(fencejob.Devices(w.truth.state.Config.Policy)) == 0 }
