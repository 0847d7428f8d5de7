package wire

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/membership/core"
)

// Members do not learn of new addresses at the same instant. During a change, a member therefore sends from
// its addresses, and also listens at its spare addresses: first at the future ones, then at the former ones.

// socketSet holds this node's sockets. It is immutable.
type socketSet struct {
	links    []*linkSocket // by link
	spare    []*linkSocket // by link; a socket may be in both lists
	all      []*linkSocket // each socket once
	revision uint64        // of the addresses
	err      error         // why some of them are not bound
}

func (n *Net) links() []*linkSocket { return n.sockets.Load().links }

// linkOf returns the link that a socket serves. If it serves two, the sender's claim decides.
func (s *socketSet) linkOf(l *linkSocket, claimed int) int {
	spare, link := slices.Index(s.spare, l), slices.Index(s.links, l)
	if link == noLink || spare != noLink && spare == claimed {
		return spare
	}
	return link
}

// receiveAt handles a packet that has arrived at a socket.
func (n *Net) receiveAt(l *linkSocket, source netip.AddrPort, pkt []byte, at time.Time) {
	claimed := noLink
	if len(pkt) > offLink {
		claimed = int(pkt[offLink])
	}
	own := n.sockets.Load()
	if link := own.linkOf(l, claimed); link != noLink {
		n.receiveDatagram(link, own.linkOf(l, noLink), source, pkt, at)
	}
}

// rebind opens and closes sockets to match this node's record, and reports whether that record is new.
// If an address cannot be bound, the present links stay, and the next call tries again.
func (n *Net) rebind(self core.Peer) bool {
	n.binding.Lock()
	defer n.binding.Unlock()
	old := n.sockets.Load()
	if n.ctx.Err() != nil || self.Revision == 0 || self.Revision == old.revision && old.err == nil {
		return false
	}
	next := &socketSet{all: slices.Clone(old.all), revision: self.Revision}
	if next.links, next.err = n.bindAll(next, self.Addresses); next.err != nil {
		next.links = old.links
	} else {
		next.spare, next.err = n.bindAll(next, self.Spare)
	}
	if next.err != nil {
		n.log.Error("cannot listen on a new address", "error", next.err)
	}
	bound := next.all
	next.all = slices.DeleteFunc(slices.Clone(bound), func(l *linkSocket) bool { return next.linkOf(l, noLink) == noLink })

	n.mu.Lock()
	n.sockets.Store(next)
	started := n.handler != nil
	for _, l := range next.all {
		if started && n.config.Mux == nil && !slices.Contains(old.all, l) {
			n.readSocket(l)
		}
	}
	n.mu.Unlock()
	if started && n.config.Mux != nil {
		n.config.Mux.start(n)
	}
	for _, l := range bound {
		if slices.Contains(next.all, l) {
			continue
		}
		if err := n.unbind(l); err != nil {
			n.log.Warn("cannot close the sockets of a former address", "address", l.local, "error", err)
		}
	}
	return true
}

// bindAll returns a socket for each address, and adds new ones to s.all.
func (n *Net) bindAll(s *socketSet, addresses []string) (out []*linkSocket, err error) {
	for _, address := range addresses {
		i := slices.IndexFunc(s.all, func(l *linkSocket) bool { return l.local.String() == address })
		if i < 0 {
			l, err := n.bind(address)
			if err != nil {
				return nil, fmt.Errorf("cannot listen on %s: %w", address, err)
			}
			i, s.all = len(s.all), append(s.all, l)
		}
		out = append(out, s.all[i])
	}
	return out, nil
}

func (n *Net) bind(address string) (*linkSocket, error) {
	if n.config.Mux != nil {
		return n.config.Mux.take(n, address)
	}
	return bindLink(address)
}

// unbind must be called without n.mu, because a Mux waits for deliveries that may need it.
func (n *Net) unbind(l *linkSocket) error {
	if n.config.Mux != nil {
		return n.config.Mux.leave(n, l)
	}
	return l.close()
}

// readSocket begins to read what arrives at a socket that is not shared. n.mu is held.
func (n *Net) readSocket(l *linkSocket) {
	n.spawnLocked(func(context.Context) { n.acceptOn(l, l.tcp) })
	udp := l.udp // Gather may put another one there before the reader runs
	if n.gathers {
		udp.Close()
		return
	}
	n.spawnLocked(func(context.Context) { n.readDatagrams(l, udp) })
}

// route holds the two ends of a link to a peer. It is zero if either member lacks the link.
type route struct {
	from *linkSocket
	to   netip.AddrPort
}

func routeOver(sockets []*linkSocket, p *peer, link int) route {
	if to, has := p.addr(link); has && link < len(sockets) {
		return route{sockets[link], to}
	}
	return route{}
}

// outdated reports whether a stream was opened between addresses that are no longer those of its link.
func (o *outbox) outdated(link int, r route) bool {
	p := o.n.table.Load().byID[o.id]
	return p != nil && r != routeOver(o.n.links(), p, link)
}

// Uses reports whether the addresses of these members have reached a revision here, and no stream to a peer that
// is heard still uses earlier ones. The error says why this node cannot listen on its own.
func (n *Net) Uses(revision uint64, members []core.ID) (bool, error) {
	t, own := n.table.Load(), n.sockets.Load()
	for _, id := range members {
		if p := t.byID[id]; id == t.self && own.revision < revision || p != nil && p.info.Revision < revision {
			return false, nil
		}
	}
	for _, p := range t.byID {
		p.out.mu.Lock()
		status, r := p.out.status, p.out.route
		p.out.mu.Unlock()
		if status.Connected && p.heardOn(status.Link) && p.out.outdated(status.Link, r) {
			return false, own.err
		}
	}
	return own.err == nil, own.err
}
