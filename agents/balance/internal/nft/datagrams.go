package nft

import "net/netip"

// Many UDP services never answer, and others ignore what they do not understand. So a flow without an answer
// counts against its server only if that has answered no tracked flow, and another server has at the same virtual port.

// datagrams are the tracked UDP flows of a table.
type datagrams struct {
	unanswered []flow
	servers    map[netip.AddrPort]bool // that have answered
	ports      map[uint16]bool         // virtual ones at which they have
}

func newDatagrams() *datagrams {
	return &datagrams{servers: map[netip.AddrPort]bool{}, ports: map[uint16]bool{}}
}

func (d *datagrams) answered(f flow) { d.servers[f.server], d.ports[f.virtual.Port()] = true, true }

// addTo adds the flows that count, and marks the servers that answer.
func (d *datagrams) addTo(to map[netip.AddrPort]Handshakes) {
	for server, h := range to {
		h.AnswersUDP = d.servers[server]
		to[server] = h
	}
	for _, f := range d.unanswered {
		if d.ports[f.virtual.Port()] && !d.servers[f.server] {
			h := to[f.server]
			h.Waiting, h.OwesUDP = append(h.Waiting, f.client), true
			to[f.server] = h
		}
	}
}
