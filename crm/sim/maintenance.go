package sim

import (
	"time"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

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
		h.blamed = later(h.blamed, w.now.Add(f.For+faultGrace))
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
	off := false
	w.insist("keep", state.Command{SetCluster: &state.SetCluster{Maintenance: &off}})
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

// askToFence is "crm node fence". The API refuses it if no other node is active, or if the
// majority needs the node.
func (w *world) askToFence(h *host) {
	s, l := w.truth.state, w.leader()
	n := s.Nodes[h.name]
	if n == nil || s.Fencing[h.name] != nil || len(s.OthersAtWork(h.name)) == 0 || l == nil || l.daemon.view.Needs(h.name) {
		return
	}
	w.operate(state.Command{FenceBegin: &state.FenceBegin{
		Target: h.name, Boot: n.Boot, Action: policy.TaskReboot, Reason: "asked for", Requested: "operator", Attempt: 1, Left: n.Phase == state.PhaseDown,
	}})
}
