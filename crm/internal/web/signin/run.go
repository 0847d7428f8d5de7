package signin

import (
	"context"
	"crypto/tls"
	"net"
	"net/http"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/holdfast-ha/holdfast/crm/internal/store/etcd"
)

const (
	recheckEvery = time.Second            // credentials of open streams, for expiry
	recheckPause = 100 * time.Millisecond // at least between two checks, while the state changes fast
)

// Serve takes over a connection whose handshake [Server.TLS] has configured.
func (s *Server) Serve(conn *tls.Conn) error { return s.conns.Offer(conn) }

// Run answers on the connections of Serve until ctx ends. Requests then have a second to finish.
func (s *Server) Run(ctx context.Context) {
	server := &http.Server{
		Handler: http.HandlerFunc(s.serveByVersion), BaseContext: func(net.Listener) context.Context { return ctx },
		ReadHeaderTimeout: 10 * time.Second, IdleTimeout: 2 * time.Minute, MaxHeaderBytes: 32 << 10,
		HTTP2: &http.HTTP2Config{
			MaxConcurrentStreams: 100, MaxReadFrameSize: 16 << 10, MaxReceiveBufferPerConnection: 256 << 10,
			SendPingTimeout: time.Minute, WriteByteTimeout: time.Minute,
		},
		ErrorLog: s.cfg.Log.StandardLogger(&hclog.StandardLoggerOptions{ForceLevel: hclog.Debug}),
	}
	var work sync.WaitGroup
	defer work.Wait()
	work.Go(func() { _ = server.Serve(s.conns) }) // it ends only by Shutdown
	work.Go(func() {
		for pause(ctx, recheckEvery, nil) {
			s.retrySignOuts(ctx)
		}
	})
	work.Go(func() {
		for pause(ctx, accountsEvery, nil) {
			s.checkAccounts(ctx)
			s.site.current() // a renewal clears the expiry warning even if no client connects
		}
	})
	for {
		changed := s.cfg.Cluster.Changed()
		s.open.endVoid(s.stillCounts)
		if !pause(ctx, recheckPause, nil) || !pause(ctx, recheckEvery, changed) {
			break
		}
	}
	shutDown(server)
}

// pause waits for a duration or for early. It reports false when ctx has ended.
func pause(ctx context.Context, d time.Duration, early <-chan struct{}) bool {
	select {
	case <-time.After(d):
	case <-early:
	case <-ctx.Done():
	}
	return ctx.Err() == nil
}

func shutDown(server *http.Server) {
	wait, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	if server.Shutdown(wait) != nil {
		_ = server.Close() // requests that are still running are dropped
	}
}

// openRequests are the reads under way, which may be streams that never end by themselves.
type openRequests struct {
	mu  sync.Mutex
	all map[*openRequest]struct{}
}

type openRequest struct {
	caller *caller
	cancel context.CancelFunc
	w      http.ResponseWriter
}

// add returns a context that ends when the caller's credential is void. A change is left to
// finish: its author must learn whether it got through, even one that revokes the author.
func (o *openRequests) add(w http.ResponseWriter, r *http.Request, c *caller) (ctx context.Context, done func()) {
	if r.Method == http.MethodPost && !etcd.Wants(r) { // etcd's clients post their watches too
		return r.Context(), func() {}
	}
	ctx, cancel := context.WithCancel(r.Context())
	req := &openRequest{caller: c, cancel: cancel, w: w}
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.all == nil {
		o.all = map[*openRequest]struct{}{}
	}
	o.all[req] = struct{}{}
	return ctx, func() {
		o.mu.Lock()
		defer o.mu.Unlock()
		delete(o.all, req)
		cancel()
	}
}

// endVoid ends the requests whose callers no longer count.
func (o *openRequests) endVoid(counts func(*caller) bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for req := range o.all {
		if !counts(req.caller) {
			req.cancel()
			// A handler that writes to a client which does not read would not notice.
			_ = http.NewResponseController(req.w).SetWriteDeadline(time.Now().Add(time.Second))
			delete(o.all, req)
		}
	}
}
