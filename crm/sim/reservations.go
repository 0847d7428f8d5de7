package sim

import (
	"context"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/agents/fake"
	"github.com/holdfast-ha/holdfast/crm/fencejob"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/fencing"
	"github.com/holdfast-ha/holdfast/fencing/agent"
	"github.com/holdfast-ha/holdfast/fencing/builtin/reservation"
	"github.com/holdfast-ha/holdfast/fencing/pr"
	"github.com/holdfast-ha/holdfast/policy"
)

// shared are the shared disks, for fencing by reservations.
type shared map[string]*pr.Target

func newShared() shared { return shared{"/dev/x": pr.NewTarget(), "/dev/y": pr.NewTarget()} }

// writes reports whether a host can write to the first disk, which holds the data. The second
// disk is added and removed to force unfencings.
func (w *world) writes(h *host) bool { return !w.opts.Disks || w.shared["/dev/x"].Write(h.name) == nil }

// reserve asks the fence device for something, on a host, at this moment.
func (w *world) reserve(by *host, boot uint64, action fencing.Action, target string, targetBoot uint64) agent.Result {
	device := reservation.Device{
		Self: func() (string, uint64) { return by.name, boot },
		Open: func(path string) (pr.Disk, error) { return w.shared[path].From(by.name), nil },
	}
	configured := fencejob.Devices(w.truth.state.Config.Policy)
	if len(configured) == 0 {
		return agent.Result{Outcome: fencing.Failure, Reason: "it is not configured any more"}
	}
	params := configured[0].AgentParams()
	params["plug"] = target
	return device.Run(context.Background(), agent.Request{Agent: reservation.Name, Action: action, Params: params, Boot: targetBoot})
}

// cut runs "off" or "status" of the reservation device.
func (w *world) cut(s *fenceOp, x fencing.RunDevice, seen uint64) fencing.Outcome {
	target := w.host(x.Target)
	if x.Action == fencing.Status && w.opts.mutant.trustsDevice {
		return fencing.IsOff
	}
	if x.Action == fencing.Off && w.power.lies.After(w.now) {
		return fencing.Succeeded
	}
	wrote := w.writes(target)
	r := w.reserve(s.d.h, s.d.h.boot, x.Action, x.Target, x.Boot)
	w.log(s.d.h.name, "%s %s: %s %s", x.Action, x.Target, r.Outcome, r.Reason)
	if x.Action == fencing.Off && wrote && !w.writes(target) {
		w.truth.checkFencing(w, s, target, seen)
	}
	w.truth.look(w)
	return r.Outcome
}

// fenced reports whether the log records the host's current boot as fenced.
func (h *host) fenced() bool {
	n := h.w.truth.state.Nodes[h.name]
	return n != nil && n.Phase == state.PhaseDown && n.Fenced && n.Boot == h.boot
}

// rebootFenced acts as an operator who reboots machines that are fenced and still running.
func (w *world) rebootFenced() {
	for _, h := range w.hosts {
		if h.up && h.fenced() {
			h.stop("an operator reboots the node after it lost disk access")
			h.start()
		}
	}
	w.after(w.between(5*time.Second, 20*time.Second), w.rebootFenced)
}

// duplicateLimit is how long a working daemon may keep a second copy of a resource after it has lost disk access.
const duplicateLimit = 8 * time.Second

// watchDuplicates checks the rest of I1 each second. A copy that cannot write still holds its address, so the fenced
// node must stop that copy by itself.
func (w *world) watchDuplicates() {
	w.after(time.Second, w.watchDuplicates)
	for _, h := range w.nodes() {
		i := slices.IndexFunc(single, func(rsc string) bool {
			runs := func(o *host) bool { return o.up && o.agent.State(rsc) == fake.Started }
			return runs(h) && !w.writes(h) && slices.ContainsFunc(w.nodes(), func(o *host) bool { return o != h && runs(o) })
		})
		if h.duplicated = lasts(h.duplicated, i >= 0 && h.canStop()); h.duplicated > duplicateLimit {
			w.violate("I1", "%s has run twice for %v, because %s has lost disk access but does not stop its copy", single[i], duplicateLimit, h.name)
		}
	}
}

// canStop reports whether a daemon is idle, and is able and allowed to stop its resources.
func (h *host) canStop() bool {
	d := h.daemon
	if d == nil || h.frozen.After(h.w.now) || len(h.open)+len(h.unstopped) > 0 {
		return false
	}
	return !d.state.InMaintenance() && !d.state.Settings.Nodes[h.name].Maintenance && len(d.state.Unwatched) == 0
}

// awaitOldAgents waits until the kernel has finished an earlier daemon's "on".
func (d *daemon) awaitOldAgents(then func(error)) {
	if d.h.unfencing {
		d.after(100*time.Millisecond, func() { d.awaitOldAgents(then) })
		return
	}
	then(nil)
}

// unfence registers this node with the disks. The daemon may be paused just before, and
// the kernel finishes the command even if the daemon ends.
func (d *daemon) unfence(then func(error)) {
	h, w, boot := d.h, d.h.w, d.h.boot
	d.after(w.between(0, 5*time.Millisecond), func() {
		h.unfencing = true
		w.register(h, boot, func(r agent.Result) {
			h.unfencing = false
			d.run(func() { then(r.Err()) })
			if w.opts.mutant.lateUnfence {
				w.after(w.between(0, 30*time.Second), func() { w.register(h, boot, func(agent.Result) {}) })
			}
		})
	})
}

// register is the kernel's part of an unfencing. It waits for as long as the disk does not
// answer.
func (w *world) register(h *host, boot uint64, then func(agent.Result)) {
	w.after(w.between(time.Millisecond, max(w.power.slow, 500*time.Millisecond)), func() {
		switch {
		case !h.up || h.boot != boot:
		case w.power.dead.After(w.now):
			w.register(h, boot, then)
		default:
			why := w.power.refuses(w, fencing.On)
			if w.power.bars == h {
				why = "it has no path to the disks"
			}
			if why != "" {
				then(agent.Result{Outcome: fencing.Failure, Reason: why})
				return
			}
			r := w.reserve(h, boot, fencing.On, h.name, boot)
			w.log(h.name, "unfences itself: %s %s", r.Outcome, r.Reason)
			w.truth.look(w)
			w.after(max(w.power.mute.Sub(w.now), 0)+w.between(0, max(w.power.late, 100*time.Millisecond)), func() {
				if h.up && h.boot == boot {
					then(r)
				}
			})
		}
	})
}

// mayStart checks part of I3: a protected resource starts only on a node that is unfenced.
func (t *truth) mayStart(h *host, rsc string) {
	n := t.state.Nodes[h.name]
	if h.w.opts.Disks && h.agent.State(rsc) == fake.Stopped && n != nil && n.Phase == state.PhaseMember && n.Boot == h.boot && !h.w.writes(h) {
		h.w.violate("I3", "%s starts on %s, which was not unfenced", rsc, h.name)
	}
}

// overDisks makes the fence device of a configuration one of reservations.
func overDisks(c *policy.Config, disks string) {
	device := &c.Resources[0]
	device.Type = reservation.Name
	device.Params[0].Pairs = append(device.Params[0].Pairs, policy.Pair{Name: "devices", Value: disks})
}
