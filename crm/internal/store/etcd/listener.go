package etcd

import (
	"bufio"
	"context"
	"errors"
	"net"
	"net/http"
	"runtime"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
	"golang.org/x/net/netutil"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/peer"
	"google.golang.org/grpc/status"
	"google.golang.org/grpc/tap"

	"github.com/holdfast-ha/holdfast/crm/internal/store/settings"
	"github.com/holdfast-ha/holdfast/internal/handover"
	"github.com/holdfast-ha/holdfast/internal/sleep"
	"github.com/holdfast-ha/holdfast/internal/sockets"
)

const (
	maxConnections = 4096             // at the listen addresses, and separately from the network
	greetingTime   = 10 * time.Second // for the TLS handshake and the first bytes of a request
)

// Serve is [Server.ServePort] for a loopback address.
func (s *Server) Serve(ctx context.Context, l net.Listener) { s.ServePort(ctx, l, settings.Etcd) }

// ServePort serves gRPC and JSON until ctx ends, and then closes the listener. gRPC's own server is much
// faster than its adapter for net/http, so each connection is passed to one of two servers.
func (s *Server) ServePort(ctx context.Context, l net.Listener, port settings.Service) {
	l = netutil.LimitListener(l, sockets.Share(4, maxConnections))
	binary, text := handover.New(), handover.New()
	g := s.newGRPC(grpc.InTapHandle(s.admitGRPC), grpc.ConnectionTimeout(greetingTime), grpc.MaxConcurrentStreams(maxStreams), grpc.NumStreamWorkers(uint32(32*runtime.GOMAXPROCS(0))), grpc.WaitForHandlers(true))
	h := &http.Server{
		Handler: http.HandlerFunc(s.admitHTTP), ReadHeaderTimeout: greetingTime, IdleTimeout: 2 * time.Minute, MaxHeaderBytes: 32 << 10,
		ErrorLog: s.Log.StandardLogger(&hclog.StandardLoggerOptions{ForceLevel: hclog.Debug}),
		ConnContext: func(ctx context.Context, conn net.Conn) context.Context {
			return context.WithValue(ctx, connectionKey{}, conn.RemoteAddr().(connectionAddr).connection)
		},
	}
	var work sync.WaitGroup
	defer work.Wait()
	work.Go(func() { _ = g.Serve(binary) }) // both end only by what follows
	work.Go(func() { _ = h.Serve(text) })
	work.Go(func() {
		<-ctx.Done()
		_ = errors.Join(l.Close(), h.Close()) // clients connect again, to another node
		g.Stop()
	})
	for ctx.Err() == nil {
		conn, err := l.Accept()
		if err != nil { // closed, or out of descriptors
			_ = sleep.For(ctx, 100*time.Millisecond)
			continue
		}
		work.Go(func() {
			if err := s.serveConnection(ctx, conn, port, binary, text); err != nil {
				s.logRefusal(conn, err)
			}
		})
	}
}

// handOn gives a connection to its server. HTTP/2 begins with the method PRI.
func (s *Server) handOn(ctx context.Context, c *connection, binary, text *handover.Listener) error {
	_ = c.SetDeadline(time.Now().Add(greetingTime))
	conn := net.Conn(c)
	if c.port == settings.EtcdTLS {
		secured, offersHTTP1, err := s.handshake(ctx, c)
		if err != nil {
			return err
		}
		if conn = secured; offersHTTP1 { // a general HTTP client such as curl, which also sends JSON over HTTP/2
			_ = c.SetDeadline(time.Time{})
			return text.Offer(conn)
		}
	}
	in := bufio.NewReaderSize(conn, 16)
	first, err := in.Peek(len("PRI"))
	if err != nil {
		return err
	}
	_ = c.SetDeadline(time.Time{})
	to, peeked := text, net.Conn(peekedConn{conn, in})
	if string(first) == "PRI" {
		to, peeked = binary, accountedConn{peeked, s.memory.open(c.caller.holder(), func() { c.Close() })}
	}
	if err = to.Offer(peeked); err != nil {
		peeked.Close()
	}
	return err
}

type peekedConn struct {
	net.Conn
	r *bufio.Reader
}

// Read gives what was peeked first.
func (c peekedConn) Read(b []byte) (int, error) { return c.r.Read(b) }

// admitGRPC attaches the connection's caller to a call of the native gRPC server.
func (s *Server) admitGRPC(ctx context.Context, _ *tap.Info) (context.Context, error) {
	c := connectionOf(ctx)
	return context.WithValue(s.withCredential(ctx, c), callerKey{}, c.caller), s.admitRequest(c)
}

// admitHTTP refuses browsers, because any page that is open on an allowed machine could post here.
func (s *Server) admitHTTP(w http.ResponseWriter, r *http.Request) {
	c := connectionOf(r.Context())
	r = r.WithContext(s.withCredential(r.Context(), c))
	switch err := s.admitRequest(c); {
	case r.Header.Get("Origin") != "":
		Refuse(w, r, status.Error(codes.PermissionDenied, "this address does not accept requests from web pages"))
	case IsProbe(r):
		s.Probe(w, r)
	case err != nil:
		Refuse(w, r, err)
	case isGRPC(r):
		s.Answer(w, r, c.caller)
	default:
		s.Answer(w, r.WithContext(context.WithValue(r.Context(), hostKey{}, r.Host)), c.caller)
	}
}

type (
	connectionKey struct{}
	// hostKey holds the Host header of a JSON request. gRPC clients send their first endpoint to all members.
	hostKey struct{}
)

// connectionOf returns nil for a request that came through the control socket or the cluster's port.
func connectionOf(ctx context.Context) *connection {
	if p, ok := peer.FromContext(ctx); ok {
		if a, native := p.Addr.(accountedAddr); native {
			return a.Addr.(connectionAddr).connection
		}
	}
	c, _ := ctx.Value(connectionKey{}).(*connection)
	return c
}
