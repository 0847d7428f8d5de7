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

	"golang.org/x/net/netutil"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/holdfast-ha/holdfast/internal/handover"
	"github.com/holdfast-ha/holdfast/internal/sockets"
)

const (
	maxConnections = 4096             // at one address; further ones wait
	greetingTime   = 10 * time.Second // for the first bytes of a request
)

// Serve answers programs of this machine until ctx ends, and then closes the listener. One port has
// both forms. gRPC's own server is much quicker than its adapter for net/http, so each connection
// goes to one of the two by its first bytes.
func (s *Server) Serve(ctx context.Context, l net.Listener) {
	l = netutil.LimitListener(l, sockets.Share(4, maxConnections))
	binary, text := handover.New(), handover.New()
	g := s.newGRPC(grpc.ConnectionTimeout(greetingTime), grpc.MaxConcurrentStreams(maxStreams), grpc.NumStreamWorkers(uint32(32*runtime.GOMAXPROCS(0))), grpc.WaitForHandlers(true))
	h := &http.Server{Handler: http.HandlerFunc(s.answerLocal), ReadHeaderTimeout: greetingTime, IdleTimeout: 2 * time.Minute, MaxHeaderBytes: 32 << 10}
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
			select {
			case <-ctx.Done():
			case <-time.After(100 * time.Millisecond):
			}
			continue
		}
		work.Go(func() { s.handOn(ctx, conn, binary, text) })
	}
}

// handOn gives a connection to its server. HTTP/2 begins with the method PRI.
func (s *Server) handOn(ctx context.Context, conn net.Conn, binary, text *handover.Listener) {
	_ = conn.SetReadDeadline(time.Now().Add(greetingTime))
	stop := context.AfterFunc(ctx, func() { conn.Close() })
	in := bufio.NewReaderSize(conn, 16)
	first, err := in.Peek(len("PRI"))
	stop()
	_ = conn.SetReadDeadline(time.Time{})
	to, peeked := text, net.Conn(peekedConn{conn, in})
	if string(first) == "PRI" {
		to, peeked = binary, accountedConn{peeked, s.memory.open(func() { conn.Close() })}
	}
	if err != nil || to.Offer(peeked) != nil {
		peeked.Close()
	}
}

type peekedConn struct {
	net.Conn
	r *bufio.Reader
}

// Read gives what was peeked first.
func (c peekedConn) Read(b []byte) (int, error) { return c.r.Read(b) }

// answerLocal refuses browsers: any page that is open on this machine could post here.
func (s *Server) answerLocal(w http.ResponseWriter, r *http.Request) {
	if r.Header.Get("Origin") != "" {
		Refuse(w, r, status.Error(codes.PermissionDenied, "this address does not accept requests from web pages"))
		return
	}
	s.Answer(w, r, Caller{Public: true})
}
