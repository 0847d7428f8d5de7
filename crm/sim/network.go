package sim

import (
	"time"

	"github.com/holdfast-ha/holdfast/membership/core"
)

// network carries packets between daemons, or does not.
type network struct {
	cut       map[[2]*host]int // directed; how many faults cut it
	blocked   map[[2]*host]int // the same for messages only
	loss, dup float64
	slowest   time.Duration // longest delay of a packet
}

// usual is the longest delay of a packet in a healthy network.
const usual = 3 * time.Millisecond

func newNetwork() network {
	return network{cut: map[[2]*host]int{}, blocked: map[[2]*host]int{}, slowest: usual}
}

// packet is a packet in flight. Packets are the most frequent events, so each is one
// allocation, without closures.
type packet struct {
	from    *host
	self    core.ID // of the sender, whose machine may be replaced meanwhile
	to      core.ID
	payload []byte
	link    int // of a datagram; -1 for a message
}

// happen brings a packet to the daemon that runs on the member when it arrives.
func (p *packet) happen() {
	w := p.from.w
	h := w.member(p.to)
	if h != nil && h.voice != nil && p.link >= 0 && w.net.cut[[2]*host{p.from, h}] == 0 {
		h.voice.Receive(p.input(h.clock()).(core.Datagram))
	}
	if h == nil || h.daemon == nil || w.net.cut[[2]*host{p.from, h}] > 0 {
		return
	}
	if p.link < 0 && w.net.blocked[[2]*host{p.from, h}] > 0 && !(w.opts.mutant.heartbeatsSuffice && len(p.payload) == 1) {
		return
	}
	d := h.daemon
	if h.frozen.After(w.now) {
		d.run(func() { d.step(p.input(d.clock())) })
		return
	}
	d.step(p.input(d.clock()))
}

func (p *packet) input(at time.Time) core.Input {
	if p.link < 0 {
		return core.Message{From: p.self, Payload: p.payload}
	}
	return core.Datagram{From: p.self, Link: p.link, Payload: p.payload, At: at}
}

// send plans the arrival of a packet, or of two, or of none.
func (w *world) send(p packet) {
	copies := 1
	if w.net.loss > 0 && w.rng.Float64() < w.net.loss {
		copies = 0
	}
	if w.net.dup > 0 && w.rng.Float64() < w.net.dup {
		copies++
	}
	for range copies {
		w.plan(w.between(100*time.Microsecond, w.net.slowest), &p)
	}
}

func (w *world) member(id core.ID) *host {
	for _, h := range w.hosts {
		if h.id == id {
			return h
		}
	}
	return nil
}

// cutOff cuts or mends packets from one host to another.
func (w *world) cutOff(from, to *host, by int) { w.net.cut[[2]*host{from, to}] += by }
