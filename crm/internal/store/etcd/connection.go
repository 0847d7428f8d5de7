package etcd

import (
	"context"
	"errors"
	"io"
	"net"
	"net/netip"
	"slices"
	"sync/atomic"
	"syscall"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/holdfast-ha/holdfast/crm/internal/store/settings"
	"github.com/holdfast-ha/holdfast/crm/internal/store/share"
	"github.com/holdfast-ha/holdfast/crm/internal/store/tlsfiles"
	"github.com/holdfast-ha/holdfast/internal/handover"
)

// recheckInterval is how often an open connection from the network is checked against the settings and revocations.
const recheckInterval = time.Second

var (
	errNotAllowed = errors.New("the client's address is not in the etcd block's 'allow' list")
	errAnonymous  = status.Error(codes.Unauthenticated, "tls-port requires a certificate from 'crm access issue' until you enable authentication, or set client-ca-file or allow")
)

// connection is a client's TCP connection to a listen address or to a port of the etcd block.
type connection struct {
	net.Conn
	cancel context.CancelFunc
	port   settings.Service
	local  netip.AddrPort
	used   atomic.Bool // a request has been admitted

	// These fields are constant after the handshake.
	caller     Caller
	serverName string
	peer       *tlsfiles.Peer // nil without TLS
	certified  bool           // the cluster or the client CA has issued the client's certificate
}

// connectionAddr carries a connection through TLS and gRPC, which expose only its addresses.
type connectionAddr struct {
	net.Addr
	connection *connection
}

func (c *connection) RemoteAddr() net.Addr { return connectionAddr{c.Conn.RemoteAddr(), c} }

func (c *connection) Close() error {
	c.cancel()
	return c.Conn.Close()
}

func addrPort(address string) netip.AddrPort {
	at, _ := netip.ParseAddrPort(address) // the zero value matches no network and no link
	return at
}

// serveConnection returns when a connection is closed, or with the reason for closing it.
func (s *Server) serveConnection(ctx context.Context, conn net.Conn, port settings.Service, binary, text *handover.Listener) error {
	ctx, cancel := context.WithCancel(ctx)
	c := &connection{
		Conn: conn, cancel: cancel, port: port, local: addrPort(conn.LocalAddr().String()),
		caller: Caller{Public: true, Address: addrPort(conn.RemoteAddr().String()).Addr()},
	}
	defer c.Close()
	defer context.AfterFunc(ctx, func() { c.Close() })()
	var recheck <-chan time.Time
	if port != settings.Etcd {
		if slices.Contains(s.store.Settings().Listen, c.local.String()) { // a wildcard socket covers that address
			c.port = settings.Etcd
		}
		if err := s.checkAddress(c); err != nil {
			return err
		}
		recheck = time.Tick(recheckInterval)
	}
	slots, holder := &s.network, share.At(c.caller.Address)
	if c.port == settings.Etcd {
		slots = &s.loopback
	}
	if !slots.add(holder, 1) {
		return errors.New("the client's address has used its share of this node's connections")
	}
	defer slots.add(holder, -1)
	err := s.handOn(ctx, c, binary, text)
	for err == nil {
		select {
		case <-ctx.Done():
			return nil
		case <-recheck:
			err = s.recheck(ctx, c)
		}
	}
	return err
}

func (s *Server) checkAddress(c *connection) error {
	in := s.store.Settings()
	switch e := in.EtcdPorts(); {
	case c.port == settings.Etcd && slices.Contains(in.Listen, c.local.String()):
	case c.port == settings.EtcdTLS && len(e.Allow) == 0:
	case c.port == settings.Etcd || !e.Allows(c.caller.Address):
		return errNotAllowed
	}
	return nil
}

// recheck fails if an open connection would now be refused, or would get different permissions.
func (s *Server) recheck(ctx context.Context, c *connection) error {
	if err := s.checkAddress(c); err != nil || c.port != settings.EtcdTLS {
		return err
	}
	switch caller, certified, err := s.identifyPeer(ctx, c); {
	case err != nil:
		return err
	case caller != c.caller || certified != c.certified:
		return errors.New("the permissions of the client's certificate have changed")
	case c.used.Load():
		return s.admitRequest(c)
	}
	return nil
}

// needsPassword reports whether a client of the TLS port is restricted by neither a certificate nor a network. c may be nil.
func (s *Server) needsPassword(c *connection) bool {
	return c != nil && c.port == settings.EtcdTLS && !c.certified && !s.store.Settings().EtcdPorts().Allows(c.caller.Address)
}

// admitRequest refuses a client that needs a password while authentication is disabled.
func (s *Server) admitRequest(c *connection) error {
	if !s.store.Store().Auth().Enabled && s.needsPassword(c) {
		return errAnonymous
	}
	c.used.Store(true)
	return nil
}

// logRefusal logs at most one refused connection in ten seconds. Clients that merely disconnect are not logged.
func (s *Server) logRefusal(conn net.Conn, err error) {
	if errors.Is(err, io.EOF) || errors.Is(err, net.ErrClosed) || errors.Is(err, syscall.ECONNRESET) || errors.Is(err, context.Canceled) {
		return
	}
	if s.refusalLog.pass(10 * time.Second) {
		s.Log.Warn("closed the connection of an etcd client", "client", conn.RemoteAddr().String(), "reason", err)
	}
}

// cooldown limits how often something happens.
type cooldown struct{ last atomic.Pointer[time.Time] }

// pass returns true at most once per interval.
func (c *cooldown) pass(interval time.Duration) bool {
	last := c.last.Load()
	return (last == nil || time.Since(*last) >= interval) && c.last.CompareAndSwap(last, new(time.Now()))
}
