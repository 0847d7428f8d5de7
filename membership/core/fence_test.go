package core

import (
	"errors"
	"fmt"
	"slices"
	"time"
)

// power is the fence device of the simulation, a switch that every machine can
// reach, and what is wrong with it.
type power struct {
	dead time.Time     // it does nothing before that
	slow time.Duration // longest time until it acts
	late time.Duration // longest time between that and its answer
	back time.Duration // after which a fenced machine is on again

	fencings, takeovers int
	barriers            map[uint64]ID // the member that took over, by barrier
}

// guard carries out a member's takeover request.
func (h *machine) guard() {
	request := h.node.takeoverRequest
	if request.ID == 0 || h.fencing == request {
		return
	}
	h.fencing = request
	n, w := h.node, h.w
	again := func() {
		if h.node == n {
			h.fencing = TakeoverRequest{}
		}
	}
	if p := n.det.find(request.ID); p.boot > request.Boot { // the boot that is meant is over
		w.after(time.Millisecond, func() { h.confirmed(n, request) })
		w.after(time.Second, again)
		return
	}
	target := w.host(request.ID)
	wait := time.Duration(h.id-1)*w.stagger + time.Duration(w.rand.Int64N(int64(w.power.slow)+1))
	w.after(wait, func() {
		if h.node == n && n.takeoverRequest != request { // it is back
			again()
			return
		}
		if h.node != n || w.power.dead.After(w.now) {
			w.after(time.Second, again)
			return
		}
		if !w.bent.r4 {
			w.power.fencings++
			target.powerOff()
		}
		w.after(time.Duration(w.rand.Int64N(int64(w.power.late)+1)), func() { h.confirmed(n, request) })
		w.after(w.power.late+time.Second, again)
	})
}

func (w *world) host(id ID) *machine {
	return w.hosts[slices.IndexFunc(w.hosts, func(h *machine) bool { return h.id == id })]
}

// powerOff takes the power away. The executor switches it on again; if that one died, a
// person does.
func (h *machine) powerOff() { h.losePower(h.w.power.back) }

// losePower ends a machine, and its boot, for a while.
func (h *machine) losePower(back time.Duration) {
	h.crash()
	h.off = true
	boot := h.boot
	h.w.after(back, func() { h.switchOn(boot) })
}

func (h *machine) switchOn(boot uint64) {
	if h.off && h.boot == boot {
		h.start(true)
	}
}

// confirmed brings the confirmation to the member that asked for the fencing.
func (h *machine) confirmed(n *Node, request TakeoverRequest) {
	w := h.w
	if h.node != n {
		return
	}
	if h.paused {
		w.after(10*time.Millisecond, func() { h.confirmed(n, request) })
		return
	}
	from := n.right.index
	data := fmt.Sprintf("boot %d of %s is off, says %s at %v", request.Boot, request.Name, h.self.Name, w.now.UnixNano())
	h.asked[h.life<<32|h.key+1] = data
	key := h.propose(TakeOver{Name: request.Name, Boot: request.Boot, Data: []byte(data)})
	if errors.Is(h.answer[key].Err, ErrNoRight) {
		return
	}
	if old, ok := w.power.barriers[from]; ok && old != h.id && n.pair() != 0 {
		w.fail("%d and %d take over from the barrier at %d", old, h.id, from)
	}
	w.power.barriers[from] = h.id
	w.power.takeovers++
	if t := w.host(request.ID); t.node != nil && !t.node.readmission.waiting && t.node.readmission.judged && (n.pair() != 0 || t.boot <= request.Boot) {
		w.fail("%s takes over from %s, which is at work in boot %d", h.self.Name, t.self.Name, t.boot)
	}
}
