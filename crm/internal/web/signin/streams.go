package signin

import (
	"context"
	"net/http"
	"sync"
	"time"
)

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
	if r.Method == http.MethodPost {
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
