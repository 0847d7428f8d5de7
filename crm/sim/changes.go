package sim

import (
	"fmt"
	"time"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/membership/core"
)

// upgrade restarts a daemon with a program that knows a newer format of the log.
// Some runs upgrade everybody, most leave the cluster mixed.
func upgrade(_ *world, f Fault, h, _ *host) {
	h.format = core.Format + 1
	h.restartDaemon(f.For)
}

// reconfigure gives web another parameter, so that it has to restart.
func reconfigure(w *world, f Fault, _, _ *host) {
	w.concern("web", f.For)
	w.file.parts = fmt.Sprint(f.At.Milliseconds())
	w.concernDevice(f.For)
	w.file.disks = []string{"/dev/x", "/dev/x,/dev/y"}[f.With%2] // sometimes adds a disk, so that every node has to be unfenced again
	w.applyFile()
}

// leave drains a node and lets it go; comeBack takes that back, or it joins anew.
func leave(w *world, f Fault, h, _ *host) {
	h.leaving = true
	w.empties(h, f.For)
}

func comeBack(w *world, _ Fault, h, _ *host) {
	h.leaving = false
	w.empties(h, 0)
	w.insist("leave "+h.name, state.Command{Leave: &state.Leave{Node: h.name, Cancel: true}})
}

// wantsIn says whether this daemon should be a member and is none, as the real one
// does: one that leaves and was lost meanwhile joins again, to finish that.
func (d *daemon) wantsIn() bool {
	n := d.state.Nodes[d.h.name]
	return !d.joined() && (!d.h.leaving || n != nil && n.Phase == state.PhaseLost)
}

// askToLeave says once that this node wants to go.
func (d *daemon) askToLeave() {
	if n := d.state.Nodes[d.h.name]; d.h.leaving && d.joined() && !n.Leaving && d.view.Quorum && !d.joining {
		d.joining = true
		d.propose(state.Command{By: d.h.name, Leave: &state.Leave{Node: d.h.name, Reason: "the daemon is stopped"}}, 0,
			func(reply) { d.joining = false })
	}
}

// bridge splits the cluster into two halves, with one node that still reaches both.
func bridge(by int) func(*world, Fault, *host, *host) {
	return func(w *world, _ Fault, h, _ *host) {
		for i, a := range w.hosts {
			for j, b := range w.hosts {
				if a != h && b != h && i%2 != j%2 {
					w.cutOff(a, b, by)
				}
			}
		}
	}
}

// fill lets every write fail until there is space again.
func fill(w *world, f Fault, h, _ *host) { h.disk.full = later(h.disk.full, w.now.Add(f.For)) }

// longFreeze is how long a daemon may stand still.
const longFreeze = 60 * time.Second
