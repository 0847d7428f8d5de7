package sim

import (
	"fmt"
	"time"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/times"
	"github.com/holdfast-ha/holdfast/membership/core"
	"github.com/holdfast-ha/holdfast/policy"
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
	return !d.joined() && (!d.h.leaving && !d.h.stopping || n != nil && n.Phase == state.PhaseLost)
}

// askToLeave says once that this node wants to go.
func (d *daemon) askToLeave() {
	if n := d.state.Nodes[d.h.name]; (d.h.leaving || d.h.stopping) && d.joined() && !n.Leaving && d.view.Quorum && !d.joining && d.fenceLoop.MayDrain() {
		d.h.endCommands()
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
func fill(w *world, f Fault, h, _ *host) { h.disk.full = times.Later(h.disk.full, w.now.Add(f.For)) }

// longFreeze is how long a daemon may stand still.
const longFreeze = 60 * time.Second

// update puts a node in maintenance and stops its daemon, as for an upgrade. Its services must
// keep running.
func update(w *world, _ Fault, h *host) func() {
	keep := func(on bool) state.Command {
		return state.Command{SetNode: &state.SetNode{Node: h.name, Maintenance: &on}}
	}
	topic, over := "keep "+h.name, false
	w.insist(topic, keep(true))
	word := w.words[topic]
	w.after(time.Second, func() {
		if !over && w.truth.state.Settings.Nodes[h.name].Maintenance {
			h.leaving = true
		}
	})
	return func() {
		over, h.leaving = true, false
		w.insist("leave "+h.name, state.Command{Leave: &state.Leave{Node: h.name, Cancel: true}})
		w.after(3*time.Second, func() {
			if w.words[topic] == word { // else somebody has begun the next update
				w.insist(topic, keep(false))
			}
		})
	}
}

// crashInUpdate is an update during which the machine loses power. Its services wait until an operator
// has it fenced.
func crashInUpdate(w *world, f Fault, h *host) func() {
	end := update(w, f, h)
	w.after(f.For/4, func() {
		h.blamed = times.Later(h.blamed, w.now.Add(f.For+faultGrace))
		h.broken = true
		h.stop("its power fails during an update")
	})
	w.after(f.For/2, func() { w.askToFence(h) })
	return func() {
		h.broken = false
		h.start()
		end()
	}
}

// maintain takes the whole cluster into maintenance and applies a file in it.
func maintain(w *world, f Fault, h *host) func() {
	keep := func(on bool) state.Command { return state.Command{SetCluster: &state.SetCluster{Maintenance: &on}} }
	w.insist("keep", keep(true))
	w.after(f.For/3, func() { reconfigure(w, f, h, nil) })
	return func() {
		w.concern("web", 0)
		w.endMaintenance(w.words["keep"])
	}
}

// endMaintenance ends maintenance and checks the result. The command that began it may have
// been delayed on a node that was cut off, and arrive later.
func (w *world) endMaintenance(word int) {
	if w.words["keep"] != word {
		return // somebody wants it again
	}
	w.insist("keep", state.Command{SetCluster: &state.SetCluster{Maintenance: new(false)}})
	word = w.words["keep"]
	w.after(10*time.Second, func() { w.seeMaintenance(word) })
}

func (w *world) seeMaintenance(word int) {
	switch {
	case w.words["keep"] != word:
	case w.truth.state.Settings.Cluster.Maintenance:
		w.endMaintenance(word)
	default:
		w.after(10*time.Second, func() { w.seeMaintenance(word) })
	}
}

// askToFence is "crm node fence". The API refuses it if the majority needs the node.
func (w *world) askToFence(h *host) {
	if l, begin := w.leader(), fenceRequest(w.truth.state, h.name); begin != nil && l != nil && !l.daemon.view.Needs(h.name) {
		w.operate(state.Command{FenceBegin: begin})
	}
}

// fenceRequest returns nil if the node is already being fenced, or if no other node is active.
func fenceRequest(s *state.State, node string) *state.FenceBegin {
	n := s.Nodes[node]
	if n == nil || s.Fencing[node] != nil || len(s.OthersAtWork(node)) == 0 {
		return nil
	}
	return &state.FenceBegin{
		Target: node, Boot: n.Boot, Action: policy.TaskReboot, Reason: "requested by an operator", Requested: "operator", Attempt: 1, Left: n.Phase == state.PhaseDown,
	}
}
