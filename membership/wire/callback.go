package wire

import (
	"context"
	"crypto/tls"
	"net"
	"slices"
	"sync/atomic"
	"time"

	"github.com/holdfast-ha/holdfast/internal/notify"
	"github.com/holdfast-ha/holdfast/internal/sleep"
	"github.com/holdfast-ha/holdfast/membership/core"
)

// A stateful firewall that lacks a rule for the cluster's port still passes datagrams, since both
// sides send them, but no new TCP connection to its node. The node would be heard and could not be
// told anything. So a caller that does not get through asks, by datagram, to be called back. The
// connection that the peer then opens stands in for the caller's own: the usual handshake runs
// inside it, and the peer serves it like one that it has accepted.
//
// Invariant: a connection by call-back passes every check that a direct one does.
const (
	callbackProtocol = "holdfast-callback/1"

	// callbackRequest is the whole payload of a request. Releases that do not know it ignore its first byte.
	callbackRequest = "\xff" + callbackProtocol

	// maxCallingBack bounds the connections that are being opened for one peer on one link.
	maxCallingBack = 8
)

// callbacks is the state of call-backs with one peer on one link.
type callbacks struct {
	arrived chan net.Conn // to a caller that waits
	opening atomic.Int32  // by this node, at the peer's request
	needed  atomic.Bool   // the peer has called back, and no direct connection has worked since
	shut    atomic.Bool   // and one has failed
}

// opened is the outcome of opening a connection.
type opened struct {
	conn net.Conn
	err  error
}

// openEitherWay connects to a peer on one link, directly or by call-back, whichever is first.
//
// A direct attempt that fails ends the wait unless the peer has needed call-backs, because a daemon
// that has just ended refuses connections too, and the caller must learn that at once.
func (n *Net) openEitherWay(ctx context.Context, p *peer, link int) (net.Conn, error) {
	direct, done := make(chan opened), make(chan struct{})
	defer close(done)
	if !n.spawn(func(context.Context) {
		conn, err := n.openDirectly(ctx, p, link)
		select {
		case direct <- opened{conn, err}:
		case <-done:
			if conn != nil {
				conn.Close()
			}
		}
	}) {
		return nil, net.ErrClosed
	}
	calls := &p.pair.calls[link]
	if calls.needed.Load() {
		n.askForCallback(p, link)
	}
	again := time.NewTicker(n.timing.Stagger) // a request may be lost
	defer again.Stop()
	for failed := error(nil); ; {
		select {
		case conn := <-calls.arrived:
			return conn, nil
		case r := <-direct:
			if r.err == nil {
				return r.conn, nil
			}
			if failed = r.err; !calls.needed.Load() {
				n.askForCallback(p, link) // for the next attempt
				return nil, failed
			}
		case <-again.C:
			if !n.askForCallback(p, link) && failed != nil {
				return nil, failed
			}
		case <-ctx.Done():
			if failed == nil { // the direct attempt ends now
				r := <-direct
				return r.conn, r.err
			}
			return nil, failed
		}
	}
}

// askForCallback sends a request if the peer was heard on the link lately, and reports whether it was.
func (n *Net) askForCallback(p *peer, link int) bool {
	heard := p.heardOn(link)
	if heard {
		n.SendDatagram(p.info.ID, link, []byte(callbackRequest))
	}
	return heard
}

func (p *peer) heardOn(link int) bool {
	return time.Since(time.Unix(0, p.pair.links[link].last.Load())).Abs() < lately
}

// callBack answers a request. It does not block.
func (n *Net) callBack(p *peer, link int) {
	opening := &p.pair.calls[link].opening
	if _, has := p.addr(link); opening.Add(1) > maxCallingBack || !has {
		opening.Add(-1)
		return
	}
	n.spawn(func(ctx context.Context) {
		defer opening.Add(-1)
		conn, err := n.dialLink(ctx, p, link, callbackProtocol, n.openDirectly)
		if err != nil {
			n.log.Debug("cannot open the reverse connection that a peer requested", "peer", p.info.Name, "why", err)
			return
		}
		n.welcome(link, n.tunnel(conn))
	})
}

// calledBack hands the peer's connection to a caller that waits. Without one, it has the outbox try again.
func (n *Net) calledBack(p *peer, link int, conn *tls.Conn) {
	calls := &p.pair.calls[link]
	if calls.needed.CompareAndSwap(false, true) {
		n.spawn(func(ctx context.Context) { n.watchShut(ctx, p.info.ID, link, calls) })
	}
	select {
	case calls.arrived <- n.tunnel(conn):
	default:
		conn.NetConn().Close()
		notify.Send(p.out.kick)
	}
}

// watchShut tries direct connections to a peer that has called back, until one works or the peer is silent.
func (n *Net) watchShut(ctx context.Context, id core.ID, link int, calls *callbacks) {
	defer calls.needed.Store(false)
	defer calls.shut.Store(false)
	for p := n.table.Load().byID[id]; p != nil && p.heardOn(link); p = n.table.Load().byID[id] {
		limited, cancel := context.WithTimeout(ctx, n.timing.Dial)
		conn, err := n.openDirectly(limited, p, link)
		cancel()
		if err == nil {
			conn.Close()
			return
		}
		if ctx.Err() == nil && !calls.shut.Swap(true) {
			n.log.Warn("a peer accepts no new connections; asking it to connect to this node instead", "peer", p.info.Name, "link", link, "why", err)
		}
		if sleep.For(ctx, n.timing.Return) != nil {
			return
		}
	}
}

// Shut lists the peers that accept no new connections from this node on some link, and call back instead. It is sorted.
func (n *Net) Shut() (ids []core.ID) {
	for id, p := range n.table.Load().byID {
		for link := range n.links() {
			if p.pair.calls[link].shut.Load() && p.heardOn(link) {
				ids = append(ids, id)
				break
			}
		}
	}
	slices.Sort(ids)
	return ids
}

// tunnel is a call-back's connection, as the carrier of another.
type tunnel struct {
	*tls.Conn
	socket net.Conn
}

// tunnel forgets a tracked connection, since the one inside it is tracked instead.
func (n *Net) tunnel(conn *tls.Conn) tunnel {
	c := conn.NetConn().(*trackedConn)
	n.mu.Lock()
	defer n.mu.Unlock()
	delete(n.conns, c)
	return tunnel{conn, c.Conn}
}

// Close is called with the Net's lock held. So it takes no lock, and does not wait for the peer as that of TLS may.
func (t tunnel) Close() error { return t.socket.Close() }
