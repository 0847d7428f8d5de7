package sim

import (
	"math/rand/v2"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/times"
)

// lateKinds are drawn from a random source of their own, so that the other faults of a seed stay the same.
var lateKinds = []string{"streams", "streams", "streams-in", "streams-out", "streams-pair", "streams-all", "disk-dead", "break-primary", "slow-roles"}

// drawLate adds lateKinds to every other storm. A third of those have no other faults, because a stall is judged
// only after ten seconds and more.
func drawLate(rng *rand.Rand, nodes int, during time.Duration, faults []Fault) []Fault {
	switch rng.IntN(6) {
	case 0:
		faults = []Fault{}
	case 1, 2:
	default:
		return faults
	}
	for at := time.Duration(rng.Int64N(int64(during) / 2)); at < during; at += time.Duration(rng.Int64N(int64(time.Minute))) {
		f := Fault{At: at, Kind: lateKinds[rng.IntN(len(lateKinds))], Node: 1 + rng.IntN(nodes)}
		f.With = 1 + (f.Node+rng.IntN(max(nodes-1, 1)))%nodes
		f.For = min(time.Second+time.Duration(rng.Int64N(int64(kinds[f.Kind].longest))), during-at)
		faults = append(faults, f)
	}
	return faults
}

// blockAll cuts or mends the streams from a host and to it. Its datagrams pass.
func blockAll(out, in int) func(*world, Fault, *host, *host) {
	return func(w *world, _ Fault, h, _ *host) {
		for _, o := range w.hosts {
			if o != h {
				w.net.blocked[[2]*host{h, o}] += out
				w.net.blocked[[2]*host{o, h}] += in
			}
		}
	}
}

func blockOneWay(by int) func(*world, Fault, *host, *host) {
	return func(w *world, _ Fault, h, with *host) { w.net.blocked[[2]*host{h, with}] += by }
}

// stallLimit is how long a node without streams may stay a member or the leader.
const stallLimit = 20 * time.Second

// watchStalls checks I17 each second: a node whose streams are cut is lost in time, and does not lead, if all else works.
func (w *world) watchStalls() {
	w.after(time.Second, w.watchStalls)
	for _, h := range w.hosts {
		n := w.truth.state.Nodes[h.name]
		if !w.aloneIsBlocked(h) || w.leader() != h && (n == nil || n.Phase != state.PhaseMember) {
			h.stalled = 0
		} else if h.stalled += time.Second; h.stalled > stallLimit {
			w.violate("I17", "%s has had no TCP streams to its peers for %v, but is still a member or the leader", h.name, stallLimit)
		}
	}
}

// aloneIsBlocked says whether a host has no streams with any other, while all else works and the others are a majority.
func (w *world) aloneIsBlocked(h *host) bool {
	return w.net.loss == 0 && w.net.slowest == usual && !slices.ContainsFunc(w.hosts, func(a *host) bool {
		if a.daemon == nil || a.daemon.view.Voters() < 3 || times.Later(a.frozen, a.disk.hang).After(w.now) || a.disk.slow > 0 ||
			w.now.Sub(a.daemon.began) < time.Second || // it was down between two checks
			a.reverted && a.daemon.view.Waiting { // it has no vote until a majority of the others readmits it
			return true
		}
		return slices.ContainsFunc(w.hosts, func(b *host) bool {
			there, back := [2]*host{a, b}, [2]*host{b, a}
			return a != b && (w.net.cut[there] > 0 || (w.net.blocked[there]+w.net.blocked[back] > 0) != (a == h || b == h))
		})
	})
}
