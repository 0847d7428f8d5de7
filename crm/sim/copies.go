package sim

import (
	"maps"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/node/machineid"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/internal/times"
	"github.com/holdfast-ha/holdfast/membership/core"
)

// lateNetwork is the longest that a reverted machine has no network. After coldStartWait it would fence its peer.
const lateNetwork = 10 * time.Second

// revert takes a snapshot of a machine's disk, with its counters, and boots from it at the end of the fault.
func revert(w *world, f Fault, h, _ *host) {
	if h.daemon == nil {
		return
	}
	stored, boot, starts, notes, seed, id := h.disk.read(), h.boot, h.starts, maps.Clone(h.notes), h.seed, h.id
	alone := h.daemon.view.Voters() == 1
	w.after(f.For, func() {
		// No design keeps data of which the last copy is destroyed, or is out of reach for good.
		if h.id != id || !w.isRedundant() || alone && w.faultsAhead(f) {
			return
		}
		// The revert destroys the only record that a peer has to be switched on again, so that is left to the operator.
		targets := lists.Filter(mapkeys.Sorted(h.notes), func(target string) bool { _, inSnapshot := notes[target]; return !inSnapshot })
		if h.daemon.view.Voters() == 3 { // the log has the record, but the third voter alone cannot act on it
			targets = append(targets, lists.Filter(mapkeys.Sorted(h.daemon.state.Fencing), func(target string) bool { return h.daemon.state.Fencing[target].Executor == h.name })...)
		}
		for _, target := range targets {
			w.after(w.power.longest+time.Second, func() {
				if peer := w.host(target); !peer.broken {
					peer.start()
				}
			})
		}
		h.stop("its disk is reverted")
		h.disk.stored, h.boot, h.starts, h.notes, h.seed, h.reverted = stored, boot, starts, notes, seed, true
		h.cutOff = times.Later(h.cutOff, w.now.Add(lateNetwork))
		cutAll(1, 1)(w, f, h, nil)
		h.faults++
		w.after(w.between(0, lateNetwork)*time.Duration(w.rng.IntN(2)), func() {
			h.faults--
			cutAll(-1, -1)(w, f, h, nil)
		})
		h.start()
	})
}

// revertSurvivor takes the snapshot while another node is off. Of two nodes, the copy then names one voter.
func revertSurvivor(w *world, f Fault, h, with *host) {
	const takeover = 7 * time.Second
	with.broken = true
	with.stop("its power fails")
	w.after(min(takeover, f.For), func() {
		f.At, f.For = f.At+takeover, f.For-takeover
		revert(w, f, h, nil)
		with.broken = false
		with.start()
	})
}

// isRedundant reports whether all nodes vote and have applied the same entries.
func (w *world) isRedundant() bool {
	l := w.leader()
	return l != nil && !slices.ContainsFunc(w.hosts, func(h *host) bool {
		return h.daemon == nil || h.daemon.view.Waiting || h.daemon.view.Voters() < w.opts.voters() || h.daemon.node.View().Applied != l.daemon.node.View().Applied
	})
}

// faultsAhead reports whether another fault ends after this one.
func (w *world) faultsAhead(f Fault) bool {
	return slices.ContainsFunc(w.opts.Faults, func(o Fault) bool {
		return o.Kind == "crash-entry" || o.At+o.For >= f.At+f.For && (o.Kind != f.Kind || o.Node != f.Node)
	})
}

// startOver sets the log aside and starts the daemon again, as package membership does.
func (h *host) startOver(s *core.StartOver) {
	h.endDaemon()
	h.seed = &core.Roster{ClusterID: "sim", ClusterName: "sim", Eras: s.Eras, Members: []core.Member{{Peer: h.self, Role: core.Joining}}}
	for _, p := range s.Peers {
		h.seed.Members = append(h.seed.Members, core.Member{Peer: p, Role: core.Voter})
	}
	h.disk.stored, h.boot, h.starts = core.Stored{}, max(h.boot, s.After)+1, max(h.starts, s.After)
	maps.DeleteFunc(h.w.truth.orders, func(key, _ uint64) bool { return key>>32 == uint64(h.id) })
	h.restartDaemon(0)
}

// cloneDisk boots a copy of a disk on another machine. If its daemon starts, it takes the node's address, and the
// original keeps its resources until the end of the fault.
func cloneDisk(w *world, f Fault, h, _ *host) {
	if err := machineid.Check(h.name, "another machine", "machine"); !h.up || err != nil && !w.opts.mutant.startsAnywhere {
		w.log(h.name, "the cloned machine failed to start: %v", err)
		return
	}
	w.originals = append(w.originals, &host{w: w, name: "the original " + h.name, up: true, agent: h.agent})
	w.after(f.For, func() { w.originals = w.originals[1:] })
	h.stop("a clone of the machine takes over its address")
	h.start()
}
