package sim

import (
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/fake"
	"github.com/holdfast-ha/holdfast/crm/executor"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/times"
	"github.com/holdfast-ha/holdfast/membership/core"
)

// pullCable cuts a host off in a way that the host can see.
func pullCable(by int) func(*world, Fault, *host, *host) {
	return func(w *world, f Fault, h, _ *host) {
		h.unplugged += by
		cutAll(by, by)(w, f, h, nil)
	}
}

func (h *host) lacksCarrier(core.MemberView) bool {
	return h.unplugged > 0 && !h.w.opts.mutant.ignoresCarrier
}

// onEveryHost applies the effect of a fault to each host.
func onEveryHost(effect func(*world, Fault, *host, *host)) func(*world, Fault, *host, *host) {
	return func(w *world, f Fault, _, _ *host) {
		for _, h := range w.hosts {
			effect(w, f, h, nil)
		}
	}
}

// fillAll leaves every node only its reserve, which outlasts the entries of a run.
func fillAll(w *world, f Fault, _, _ *host) {
	w.disksFull = times.Later(w.disksFull, w.now.Add(f.For))
	for _, h := range w.hosts {
		if w.opts.mutant.noReserve {
			fill(w, f, h, nil)
		}
	}
}

// migrate freezes a daemon whose guest the fence device no longer controls.
func migrate(w *world, f Fault, h, _ *host) {
	w.power.blind = w.now.Add(f.For)
	h.freeze(f.For)
}

// takesLong slows one action of one resource on all nodes, within its timeout.
func takesLong(rsc string, action agents.Action) func(*world, Fault, *host, *host) {
	return func(w *world, _ Fault, _, _ *host) {
		for _, h := range w.nodes() {
			if h.up {
				h.agent.Always(rsc, action, fake.Answer{Delay: 18 * time.Second})
			}
		}
	}
}

// emptyRunDirectory kills a daemon, and deletes the mark of its boot and its record of the started resources.
func emptyRunDirectory(_ *world, f Fault, h, _ *host) {
	if h.daemon != nil {
		h.restartDaemon(f.For)
		h.marked, h.runs = false, executor.Runs{}
	}
}

// replaySlowly restarts a daemon that only sends heartbeats until it has read its log.
func replaySlowly(w *world, f Fault, h, _ *host) {
	if h.daemon == nil {
		return
	}
	options := core.Options{Config: w.timing, Self: h.self, Boot: h.boot, Incarnation: h.starts + 1, Seed: h.daemon.node.Roster(), Format: h.format}
	h.restartDaemon(f.For)
	h.starts++
	h.voice = core.NewVoice(h.clock(), options, 0)
	h.speak(h.voice)
}

func (h *host) speak(v *core.Voice) {
	if h.voice != v {
		return
	}
	for _, b := range v.Tick(h.clock()) {
		h.w.send(packet{h, h.id, b.To, b.Payload, b.Link})
	}
	h.w.after(h.w.timing.Tick, func() { h.speak(v) })
}

// setClock moves a wall clock by days. The daemon restarts, because its timers use the same simulated clock.
func setClock(days int) func(*world, Fault, *host, *host) {
	return func(w *world, f Fault, h, _ *host) {
		h.restartDaemon(100 * time.Millisecond)
		h.skew += time.Duration(days*(1-f.With%2*2)) * 24 * time.Hour
	}
}

// checkClock checks I39: the cluster's time is right while the daemons of the other nodes keep running with right clocks.
func (t *truth) checkClock(w *world, c *state.Command) {
	off := time.UnixMilli(t.state.Clock).Sub(w.now).Abs()
	if off < 2*time.Hour || c.Join == nil && c.Term == 0 { // a client's command may date from before the first heartbeat
		return
	}
	for _, h := range w.hosts {
		if h.name != c.By && (h.starts > 1 || h.daemon == nil) {
			return
		}
	}
	w.violate("I39", "%s caused the cluster time to jump by %v", c.By, off.Round(time.Minute))
}
