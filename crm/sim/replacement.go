package sim

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/fencing"
	"github.com/holdfast-ha/holdfast/membership/core"
)

// errTaken keeps a machine from starting that is no member any more.
var errTaken = errors.New("it was taken away")

// exchange ends the membership of a node that was drained, as "crm cluster leave" does,
// and lets a new machine with an empty disk join under its name. One that could not be
// drained in time stays, and so does one that the cluster does not let go because of what
// still runs there.
func exchange(w *world, f Fault, h, _ *host) {
	n := w.truth.state.Nodes[h.name]
	if h.daemon == nil || n == nil || n.Phase != state.PhaseDown || n.Fenced {
		comeBack(w, f, h, nil)
		return
	}
	w.log(h.name, "leaves permanently")
	w.dismiss(h)
}

// dismiss goes on until the cluster has no such member any more.
func (w *world) dismiss(h *host) {
	again := func() { w.after(time.Second, func() { w.dismiss(h) }) }
	fences := func() bool { return h.daemon != nil && h.daemon.fenceLoop.Fencing() }
	l := w.leader()
	if l == nil {
		again()
		return
	}
	if l.daemon.node.Roster().Named(h.name) == nil {
		w.pickUp(h)
		return
	}
	if l.daemon.node.Roster().Named(h.name).Role == core.Leaving { // it is on its way
		again()
		return
	}
	if n := l.daemon.state.Nodes[h.name]; n != nil && n.Phase != state.PhaseDown { // somebody called it back
		comeBack(w, Fault{}, h, nil)
		w.awaitLateRemoval(h)
		return
	}
	if l.daemon.node.CheckRemoval(h.name) != nil || fences() { // then it stays
		comeBack(w, Fault{}, h, nil)
		w.awaitLateRemoval(h)
		return
	}
	removal, stays := l.daemon.node.Roster().Removal(h.name), false
	w.forget(l, h, func(forgotten bool) {
		if stays = !forgotten || fences(); stays {
			comeBack(w, Fault{}, h, nil)
			w.awaitLateRemoval(h)
			return
		}
		l.daemon.ask(proposalLimit, func(key uint64) core.Input {
			return core.Propose{Key: key, Command: &removal}
		}, func(reply) {})
	})
	w.after(time.Second, func() { // there may be no answer
		if !stays {
			w.dismiss(h)
		}
	})
}

// pickedUp is how long a removed machine keeps running before it is taken away.
const pickedUp = 3 * time.Second

// pickUp has a removed machine renewed, once, however many operators have waited for its removal.
func (w *world) pickUp(h *host) {
	if errors.Is(h.gone, errTaken) { // its replacement is waiting to be admitted
		return
	}
	edition := h.edition
	w.after(pickedUp, func() {
		if h.edition == edition {
			w.renew(h)
		}
	})
}

// awaitLateRemoval waits to see whether an abandoned removal still takes effect.
func (w *world) awaitLateRemoval(h *host) {
	if l := w.leader(); l != nil && l.daemon.node.Roster().Named(h.name) == nil {
		w.pickUp(h)
		return
	}
	w.after(time.Second, func() { w.awaitLateRemoval(h) })
}

// renew puts a new machine in the place of one that is no member any more.
func (w *world) renew(h *host) {
	h.gone = errTaken
	h.stop("it is taken away")
	h.leaving, h.disk, h.notes, h.boot, h.starts = false, disk{}, map[string]state.Fencing{}, 0, 0
	clear(h.ran)
	h.edition++
	w.replace(h)
}

// forget says whether the cluster's state has let a node go, if there is an answer.
func (w *world) forget(l, h *host, then func(forgotten bool)) {
	l.daemon.propose(state.Command{By: "operator", Forget: &state.Forget{Node: h.name, Idle: true}}, 0, func(r reply) {
		if r.err == nil {
			then(r.out.Refused == nil)
		}
	})
}

// replace goes on until the new machine is admitted.
func (w *world) replace(h *host) {
	if h.gone == nil {
		return
	}
	w.after(time.Second, func() { w.replace(h) })
	l := w.leader()
	if l == nil {
		return
	}
	edition := h.edition
	if n := l.daemon.state.Nodes[h.name]; n != nil && (n.Phase == state.PhaseLost || len(n.Kept) > 0) {
		w.confirmOff(n, l.daemon.view.Named(n.Name).LastHeard, l.clock())
	}
	w.forget(l, h, func(forgotten bool) { // it may have joined while it was removed
		if !forgotten {
			return
		}
		w.invite(l, peer(1+slices.Index(w.hosts, h), edition), false, func(m core.Member) {
			if h.edition == edition && h.gone != nil {
				h.self, h.id, h.seed, h.gone = m.Peer, m.ID, l.daemon.node.Roster(), nil
				h.format = core.Format + 1 // a new machine gets the newest version
				h.start()
			}
		})
	})
}

// confirmOff confirms, as an operator, that a removed machine is off.
func (w *world) confirmOff(n *state.Node, heard, now time.Time) {
	if receipt, err := manualReceipt(n, heard, now); err == nil {
		w.operate(state.Command{FenceConfirm: &state.FenceConfirm{Target: n.Name, Boot: n.Boot, Receipt: receipt}})
	}
}

func manualReceipt(n *state.Node, heard, now time.Time) (fencing.Receipt, error) {
	spec := fencing.Spec{ID: fencing.OpID("manual-" + n.Name), Target: n.Name, Boot: n.Boot, Action: fencing.Off}
	return fencing.ManualReceipt(spec, fencing.ManualConfirm{Who: "operator", Typed: n.Name}, heard, now)
}

// invite creates a token and admits a machine with it. A repeated request gets the same answer.
// If the token has expired by a new leader's clock, that leader creates another.
func (w *world) invite(l *host, p core.Peer, witness bool, then func(core.Member)) {
	id := fmt.Sprintf("t-%s-%d", p.Name, p.Key[1])
	w.admitWith(l, id, p, witness, func(r reply) {
		if errors.Is(r.err, core.ErrTokenExpired) {
			w.admitWith(l, id+"-"+l.name, p, witness, func(r reply) { welcome(r, then) })
			return
		}
		welcome(r, then)
	})
}

func welcome(r reply, then func(core.Member)) {
	if m, ok := r.value.(core.Member); ok {
		then(m)
	}
}

func (w *world) admitWith(l *host, id string, p core.Peer, witness bool, then func(reply)) {
	now, observer := l.clock(), w.opts.observer && p.Name == peer(w.opts.Nodes, 0).Name
	token := core.Token{ID: id, Hash: make([]byte, 32), Expires: now.Add(time.Hour), UsesLeft: 1}
	ask := func(c core.Command, then func(reply)) {
		l.daemon.ask(proposalLimit, func(key uint64) core.Input { return core.Propose{Key: key, Command: &c} }, then)
	}
	ask(core.Command{CreateToken: &core.CreateToken{Now: now, Token: token}}, func(reply) {})
	ask(core.Command{Admit: &core.Admit{Now: now, Token: id, Hash: token.Hash, Peer: p, Witness: witness, Observer: observer}}, then)
}
