package wire

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"net/netip"
	"slices"
	"sync"

	"github.com/holdfast-ha/holdfast/internal/sockets"
	"github.com/holdfast-ha/holdfast/membership/identity"
)

// Limits on visitors. They count from the ClientHello until the connection is closed.
const (
	maxVisitors     = 1024
	maxVisitorsFrom = 512 // from one address, which may be a proxy
)

// Visitors serves callers that are not nodes, such as browsers. The wire does not
// authenticate them.
type Visitors struct {
	// TLS configures a visitor's handshake. An error refuses the visitor.
	TLS func(*tls.ClientHelloInfo) (*tls.Config, error)
	// Serve takes over a connection after its handshake. An error closes the connection.
	Serve func(*tls.Conn) error
}

// HandleVisitors passes callers to v that neither name a cluster nor offer a protocol of the
// wire. Before that, and with nil, they are refused like any caller without a member's
// certificate. Open connections are not affected.
func (n *Net) HandleVisitors(v *Visitors) { n.visitors.Store(v) }

// ListenForVisitors accepts visitors at a further address, until the result or the Net is closed.
// The address need not be up, so it may be one that moves between nodes. Members can not use it.
func (n *Net) ListenForVisitors(address netip.AddrPort) (io.Closer, error) {
	network := "tcp6"
	if address.Addr().Is4() {
		network = "tcp4"
	}
	l, err := (&net.ListenConfig{Control: allowAbsentAddress}).Listen(n.ctx, network, address.String())
	if err != nil {
		return nil, err
	}
	if !n.spawn(func(ctx context.Context) {
		defer context.AfterFunc(ctx, func() { l.Close() })()
		n.acceptOn(nil, l)
	}) {
		l.Close()
		return nil, net.ErrClosed
	}
	return l, nil
}

// noLink is the link of a connection to such an address.
const noLink = -1

func isNode(hello *tls.ClientHelloInfo) bool {
	return identity.ClusterOfServerName(hello.ServerName) != "" ||
		slices.Contains(hello.SupportedProtos, identity.JoinProtocol) || slices.Contains(hello.SupportedProtos, PeerProtocol)
}

// enterGate takes a place for a handshake and returns the function that gives it back, or nil.
//
// Who calls is not known before the ClientHello. So while visitors are served, the gate is
// reserved for the addresses of members, and everybody else waits in the lobby.
func (n *Net) enterGate(source netip.Addr) (leave func()) {
	open := n.visitors.Load() != nil
	switch {
	case (!open || n.isMemberAddress(source)) && n.gate.enter(source):
		return sync.OnceFunc(func() { n.gate.leave(source) })
	case open && n.lobby.enterWithin(source, visitorLimit(), maxVisitorsFrom):
		return sync.OnceFunc(func() { n.lobby.leave(source) })
	}
	return nil
}

func (n *Net) isMemberAddress(source netip.Addr) bool {
	for _, p := range n.table.Load().byID {
		if slices.ContainsFunc(p.addrs, func(a netip.AddrPort) bool { return a.Addr().WithZone("") == source.WithZone("") }) {
			return true
		}
	}
	return false
}

// visitorLimit bounds the lobby and the visitors, each. Together they leave three quarters of
// the process's descriptors to the cluster.
var visitorLimit = sync.OnceValue(func() int { return sockets.Share(8, maxVisitors) })

// admitVisitor counts a connection as a visitor's until it is closed.
func (n *Net) admitVisitor(v *Visitors, c *trackedConn, hello *tls.ClientHelloInfo) (*tls.Config, error) {
	source := sourceOf(c)
	if !n.visiting.enterWithin(source, visitorLimit(), maxVisitorsFrom) {
		return nil, errTooManyVisitors
	}
	c.release = sync.OnceFunc(func() { n.visiting.leave(source) })
	return v.TLS(hello)
}

var errTooManyVisitors = errors.New("too many connections from browsers and other clients")

const useHTTPS = "HTTP/1.1 400 Bad Request\r\nContent-Type: text/plain; charset=utf-8\r\nContent-Length: 52\r\nConnection: close\r\n\r\n" +
	"This port speaks TLS: use https:// instead of http.\n"

// answerPlainHTTP tells a caller whose handshake failed with err to use https, if it sent a
// plain request. It reports whether it did.
func answerPlainHTTP(err error) bool {
	header, ok := errors.AsType[tls.RecordHeaderError](err)
	if !ok || header.Conn == nil || !slices.Contains([]string{"GET /", "HEAD ", "POST ", "PUT /", "OPTIO"}, string(header.RecordHeader[:])) {
		return false
	}
	if _, err := io.WriteString(header.Conn, useHTTPS); err == nil {
		// Closing with unread data resets the connection, and the answer may be lost. The
		// handshake's deadline bounds this.
		_, _ = io.CopyN(io.Discard, header.Conn, 64<<10)
	}
	return true
}
