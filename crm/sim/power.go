package sim

import (
	"time"

	"github.com/holdfast-ha/holdfast/crm/fencejob"
	"github.com/holdfast-ha/holdfast/fencing"
)

// power is the fence device: a switch that has a line of its own to every host.
type power struct {
	dead      time.Time     // until then it neither acts nor answers
	failing   time.Time     // until then it refuses every request
	slow      time.Duration // longest time until it acts
	late      time.Duration // how long after it acted it answers
	lies      time.Time     // until then it acknowledges "off" without acting
	mute      time.Time     // until then it acts but does not answer
	flaky     time.Time     // until then it refuses half of the requests
	noPowerOn time.Time     // until then it refuses "on"
	blind     time.Time     // until then it reports every plug as off, and does not act
	bars      *host         // this host can not unfence
	swaps     [2]*host      // the plugs of these two are swapped
}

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
	from, boot, seen := s.d.h, s.d.h.boot, s.d.node.View().Named(x.Target).Boot
	answer := func(o fencing.Outcome, why string) {
		s.d.run(func() { s.stepAfterLatest(fencing.DeviceResult{Attempt: x.Attempt, Outcome: o, Reason: why}) })
	}
	timeout := x.Timeout
	w.after(timeout, func() {
		if !s.stopped[x.Attempt] {
			s.stopped[x.Attempt] = true
			answer(fencing.TimedOut, "no answer")
		}
	})
	w.after(w.between(10*time.Millisecond, max(w.power.slow, 500*time.Millisecond)), func() {
		if s.stopped[x.Attempt] || !from.up || from.boot != boot || w.power.dead.After(w.now) {
			return
		}
		if why := w.power.refuses(w, x.Action); why != "" {
			s.stopped[x.Attempt] = true
			answer(fencing.Failure, why)
			return
		}
		o := w.press(s, x, seen)
		if w.power.mute.After(w.now) {
			return
		}
		w.after(w.between(0, max(w.power.late, 100*time.Millisecond)), func() {
			if !s.stopped[x.Attempt] {
				s.stopped[x.Attempt] = true
				answer(o, "")
			}
		})
	})
}

// press carries out a device's action. seen is the boot in which the fencing node had heard the
// target when it made the request.
func (w *world) press(s *fenceOp, x fencing.RunDevice, seen uint64) fencing.Outcome {
	if w.power.blind.After(w.now) {
		if x.Action == fencing.Status {
			return fencing.IsOff
		}
		return fencing.Succeeded
	}
	if w.opts.Disks {
		return w.cut(s, x, seen)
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
		target.stop("fenced by " + s.d.h.name)
	case fencing.On:
		if !target.broken {
			target.start()
		}
	case fencing.Status:
		if target.up && !w.opts.mutant.trustsDevice {
			return fencing.IsOn
		}
		return fencing.IsOff
	}
	return fencing.Succeeded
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

// mistyped says whether the device has parameters by which it can not work.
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
