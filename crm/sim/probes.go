package sim

import (
	"math/rand/v2"
	"time"

	"github.com/holdfast-ha/holdfast/internal/times"
	"github.com/holdfast-ha/holdfast/membership/core"
)

// probe asks the kernel of a member, which answers while it has power, whatever its daemon does. Probes
// have a random source of their own, so that they change the fate of no other packet.
func (d *daemon) probe(to core.ID) {
	w, h := d.h.w, d.h.w.member(to)
	if h == nil || w.opts.mutant.silentKernels && h.hiccup.After(w.now) {
		return
	}
	w.carryProbe(d.h, h, func() {
		if h.up {
			w.carryProbe(h, d.h, func() { d.run(func() { d.step(core.Answered{From: to}) }) })
		}
	})
}

// carryProbe brings one packet of a probe from a host to another, or loses it. Probes are connections, as streams are.
func (w *world) carryProbe(from, to *host, arrive func()) {
	if w.net.loss > 0 && w.probeRand.Float64() < w.net.loss {
		return
	}
	w.after(time.Duration(w.probeRand.Int64N(int64(w.net.slowest))), func() {
		if way := [2]*host{from, to}; w.net.cut[way]+w.net.blocked[way] == 0 {
			arrive()
		}
	})
}

// longestHiccup is how long a daemon may pause or restart without a consequence for its node.
const longestHiccup = 3 * time.Second

// drawHiccups adds such pauses and restarts. A third of the runs have no other faults, so that nothing else excuses a fencing.
func drawHiccups(rng *rand.Rand, nodes int, during time.Duration, faults []Fault) []Fault {
	if rng.IntN(3) == 0 {
		faults = []Fault{}
	}
	for at := time.Duration(rng.Int64N(int64(longestHiccup))); at < during; at += time.Duration(rng.Int64N(int64(2 * longestHiccup))) {
		f := Fault{At: at, Kind: []string{"pause", "kill"}[rng.IntN(2)], Node: 1 + rng.IntN(nodes), With: 1}
		f.For = min(time.Duration(rng.Int64N(int64(longestHiccup))), during-at)
		faults = append(faults, f)
	}
	return faults
}

// hiccup silences a daemon that has been at work for a moment: two hiccups in a row would be a longer one.
func hiccup(silence func(h *host, during time.Duration)) func(*world, Fault, *host, *host) {
	return func(w *world, f Fault, h, _ *host) {
		if h.daemon != nil && w.now.Sub(times.Later(times.Later(h.hiccup, h.frozen), h.daemon.began)) > time.Second {
			h.hiccup = w.now.Add(f.For)
			silence(h, f.For)
		}
	}
}

func (h *host) freeze(during time.Duration) {
	if h.up {
		h.frozen = h.w.now.Add(during)
	}
}
