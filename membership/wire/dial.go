package wire

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"time"

	"github.com/holdfast-ha/holdfast/membership/core"
	"github.com/holdfast-ha/holdfast/membership/identity"
)

// Dial connects to a member with an ALPN protocol that it listens for, on the
// first link in the order of preference that works. The connection is cut when that member is
// removed. Its error says what happened on each link.
func (n *Net) Dial(ctx context.Context, to core.ID, protocol string) (net.Conn, error) {
	conn, _, err := n.connect(ctx, to, protocol, MaxLinks)
	if err != nil {
		return nil, err
	}
	return conn, nil
}

// attempt is the outcome of connecting on one link.
type attempt struct {
	conn *tls.Conn
	link int
	err  error
}

// connect tries the first links (at most count) in the order of preference. Each gets a head
// start before the next is tried as well; a failure passes the turn at once.
func (n *Net) connect(ctx context.Context, to core.ID, protocol string, count int) (*tls.Conn, int, error) {
	p := n.table.Load().byID[to]
	if p == nil {
		return nil, 0, fmt.Errorf("connecting to peer %d: it is not a member", to)
	}
	var links []int
	for _, link := range p.out.links()[:count] {
		if _, has := p.addr(link); has && link < len(n.links()) {
			links = append(links, link)
		}
	}
	conn, link, err := n.race(ctx, p, protocol, links)
	if err != nil {
		return nil, 0, fmt.Errorf("connecting to %s: %w", p.info.Name, err)
	}
	return conn, link, nil
}

// race runs the attempts of one connect. The first to succeed is kept, and later ones are
// closed.
func (n *Net) race(ctx context.Context, p *peer, protocol string, links []int) (*tls.Conn, int, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	results := make(chan attempt)
	turn := time.NewTicker(n.timing.Stagger)
	defer turn.Stop()
	failures := make([]error, MaxLinks)
	running := 0
	for len(links) > 0 || running > 0 {
		if len(links) > 0 {
			link := links[0]
			links = links[1:]
			running++
			if !n.spawn(func(context.Context) { n.try(ctx, p, link, protocol, results) }) {
				return nil, 0, net.ErrClosed
			}
		}
		select {
		case r := <-results:
			running--
			if r.err == nil {
				return r.conn, r.link, nil
			}
			failures[r.link] = r.err
		case <-turn.C:
		case <-ctx.Done():
			return nil, 0, ctx.Err()
		}
	}
	if err := errors.Join(failures...); err != nil {
		return nil, 0, err
	}
	return nil, 0, errNoCommonLink
}

// try is one runner of the race.
func (n *Net) try(ctx context.Context, p *peer, link int, protocol string, results chan<- attempt) {
	conn, err := n.dialLink(ctx, p, link, protocol, n.openEitherWay)
	select {
	case results <- attempt{conn, link, err}:
	case <-ctx.Done():
		if conn != nil {
			conn.NetConn().Close()
		}
	}
}

// openDirectly opens a TCP connection on one link, from this node's address there.
func (n *Net) openDirectly(ctx context.Context, p *peer, link int) (net.Conn, error) {
	return routeOver(n.links(), p, link).open(ctx)
}

func (r route) open(ctx context.Context) (net.Conn, error) {
	if r.from == nil { // the link has just been removed
		return nil, errNoCommonLink
	}
	dialer := net.Dialer{LocalAddr: hostOf(r.from.local)}
	return dialer.DialContext(ctx, "tcp", r.to.String())
}

// dialLink opens a connection on one link and shakes hands.
func (n *Net) dialLink(ctx context.Context, p *peer, link int, protocol string, open func(context.Context, *peer, int) (net.Conn, error)) (_ *tls.Conn, err error) {
	ctx, cancel := context.WithTimeout(ctx, n.timing.Dial)
	defer cancel()
	r := routeOver(n.links(), p, link)
	var other *otherNode
	defer func() {
		p.pair.others[link].Store(other)
		if err != nil {
			err = fmt.Errorf("link %d, %s: %w", link, r.to, identity.ExplainRefusal(err))
		}
	}()
	raw, err := open(ctx, p, link)
	if err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			err = answered{err}
		}
	}()
	c := n.track(raw)
	if c == nil {
		return nil, net.ErrClosed
	}
	c.route = r
	conn := tls.Client(c, n.identity.Load().ClientTLS(protocol, func(node string, certHash []byte) error {
		switch {
		case bytes.Equal(certHash, p.info.Cert):
			return nil
		case node == p.info.Name:
			return fmt.Errorf("node %s presented keys that differ from those stored on this node", node)
		}
		other = &otherNode{node, r.to}
		return fmt.Errorf("node %s answers at that address, not %s", node, p.info.Name)
	}))
	if err := n.finishDial(ctx, conn, c, p, protocol); err != nil {
		c.Close()
		return nil, err
	}
	return conn, nil
}

// finishDial shakes hands. On a message stream it also waits until the other
// side begins to read, because only then has it accepted this node's
// certificate.
func (n *Net) finishDial(ctx context.Context, conn *tls.Conn, c *trackedConn, p *peer, protocol string) error {
	if err := conn.HandshakeContext(ctx); err != nil {
		return err
	}
	if _, err := c.identify(hash(p.info.Cert)); err != nil {
		return err
	}
	if protocol != PeerProtocol {
		return nil
	}
	stop := context.AfterFunc(ctx, func() { c.Conn.Close() })
	var life [1]byte
	_, err := conn.Read(life[:])
	if !stop() && err == nil {
		err = ctx.Err()
	}
	return err
}

// otherNode is a node that has answered in place of a peer.
type otherNode struct {
	name string
	at   netip.AddrPort
}

// AnsweredBy returns the other node that answered the latest attempt to connect to a peer on a link, or "".
func (n *Net) AnsweredBy(id core.ID, link int) string {
	p := n.table.Load().byID[id]
	if p == nil {
		return ""
	}
	if at, ok := p.addr(link); ok {
		if other := p.pair.others[link].Load(); other != nil && other.at == at {
			return other.name
		}
	}
	return ""
}
