package wire

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"syscall"
	"time"

	"github.com/holdfast-ha/holdfast/internal/sleep"
	"github.com/holdfast-ha/holdfast/membership/identity"
)

// greetingTimeout bounds a handshake that somebody else began.
const greetingTimeout = 5 * time.Second

// acceptOn is the accepting loop of one socket, which is nil for an address of visitors.
func (n *Net) acceptOn(socket *linkSocket, l net.Listener) {
	for {
		conn, err := l.Accept()
		if errors.Is(err, net.ErrClosed) {
			return
		}
		link := n.sockets.Load().linkOf(socket, noLink)
		if err != nil {
			n.complaints.about(l.Addr().(*net.TCPAddr).AddrPort().Addr(), "accept", "cannot accept connections", "link", link, "why", err)
			if sleep.For(n.ctx, 100*time.Millisecond) != nil { // out of file descriptors, most likely
				return
			}
			continue
		}
		n.welcome(link, conn)
	}
}

// welcome accepts a connection that is not authenticated yet.
func (n *Net) welcome(link int, conn net.Conn) {
	source := sourceOf(conn)
	leave := n.enterGate(source)
	if leave == nil {
		conn.Close()
		n.complaints.about(source, "crowd", "refused a connection: too many concurrent handshakes", "source", source)
		return
	}
	c := n.track(conn)
	if c == nil || !n.spawn(func(ctx context.Context) { n.greet(ctx, link, c, leave) }) {
		leave()
	}
}

// greet holds the handshake and passes the connection to the handler of its protocol. leave
// gives the handshake's place back.
func (n *Net) greet(ctx context.Context, link int, c *trackedConn, leave func()) {
	var wanted string // server name that the caller asked for
	visitors, visits := n.visitors.Load(), false
	conn := tls.Server(c, &tls.Config{
		MinVersion: tls.VersionTLS13,
		GetConfigForClient: func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
			wanted = hello.ServerName
			if visits = visitors != nil && !isNode(hello); visits {
				leave()
				return n.admitVisitor(visitors, c, hello)
			}
			if link == noLink {
				return nil, errors.New("this address is not one of the cluster's links")
			}
			return n.serverConfig(hello.SupportedProtos), nil
		},
	})
	c.SetDeadline(time.Now().Add(greetingTimeout))
	err := conn.HandshakeContext(ctx)
	answered := visitors != nil && answerPlainHTTP(err)
	leave()
	if err == nil {
		c.SetDeadline(time.Time{})
		if visits {
			err = visitors.Serve(conn)
		} else {
			err = n.dispatch(ctx, link, conn, c)
		}
	}
	if err == nil {
		return
	}
	c.Close()
	if answered || visits && !errors.Is(err, errTooManyVisitors) { // such as a browser that does not trust the authority yet
		n.log.Debug("the TLS handshake with a browser or API client failed", "source", sourceOf(c), "why", err)
		return
	}
	n.logRefused(c, wanted, err)
}

// serverConfig answers a caller that offers protocols.
func (n *Net) serverConfig(protocols []string) *tls.Config {
	id := n.identity.Load()
	if slices.Contains(protocols, identity.JoinProtocol) {
		return id.JoinTLS()
	}
	return id.ServerTLS(n.protocols(), func(node string, certHash []byte) error {
		if n.table.Load().byCert[hash(certHash)] == nil {
			return fmt.Errorf("node %s: %w: it was removed, or its key was replaced", node, errNoMember)
		}
		return nil
	})
}

// dispatch hands over an authenticated connection. It returns an error if
// nobody took it.
func (n *Net) dispatch(ctx context.Context, link int, conn *tls.Conn, c *trackedConn) error {
	state := conn.ConnectionState()
	if state.NegotiatedProtocol == identity.JoinProtocol {
		return n.serveJoin(ctx, conn)
	}
	h, err := certHashOf(state)
	if err != nil {
		return err
	}
	p, err := c.identify(h)
	if err != nil {
		return err
	}
	switch state.NegotiatedProtocol {
	case PeerProtocol:
		n.receiveMessages(link, conn, c, p)
	case callbackProtocol:
		n.calledBack(p, link, conn)
	default:
		return n.offer(state.NegotiatedProtocol, conn)
	}
	return nil
}

func (n *Net) serveJoin(ctx context.Context, conn *tls.Conn) error {
	if !n.gate.enterJoin() {
		return errors.New("too many concurrent join requests")
	}
	defer n.gate.leaveJoin()
	admit := func(context.Context, identity.JoinRequest) (identity.JoinAnswer, error) {
		return identity.JoinAnswer{}, &identity.Refusal{Code: identity.Unavailable, Reason: "this member is starting or stopping"}
	}
	if f := n.admit.Load(); f != nil {
		admit = *f
	}
	request, err := n.identity.Load().ServeJoin(ctx, conn, admit)
	if err != nil {
		return err
	}
	n.log.Info("a node joined", "node", request.Name, "source", request.Remote)
	return nil
}

// logRefused says once in a while which caller was refused, and why.
func (n *Net) logRefused(c *trackedConn, wanted string, err error) {
	if n.ctx.Err() != nil {
		return
	}
	source := sourceOf(c)
	if errors.Is(err, io.EOF) || errors.Is(err, syscall.ECONNRESET) { // such as a probe
		n.log.Debug("a client disconnected during the handshake", "source", source)
		return
	}
	id := n.identity.Load()
	if cluster := identity.ClusterOfServerName(wanted); cluster != "" && cluster != id.ClusterID() {
		err = fmt.Errorf("the connecting node belongs to cluster %s, this is cluster %s (%s): %w", cluster, id.ClusterID(), id.ClusterName(), err)
	}
	n.complaints.about(source, "greet "+err.Error(), "refused a connection", "source", c.RemoteAddr().String(), "why", err)
}

// certHashOf returns the roster's name of the other side's certificate.
func certHashOf(state tls.ConnectionState) (hash, error) {
	sum, err := identity.CertHashOf(state)
	if err != nil {
		return hash{}, err
	}
	return hash(sum), nil
}
