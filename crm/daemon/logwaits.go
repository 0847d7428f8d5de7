package daemon

import (
	"context"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/internal/sleep"
)

// longLogWait is the time after which a request to the log counts as held up.
const longLogWait = time.Second

// logWaits remembers when requests to the log were last held up. It implements executor.LogWaits.
type logWaits struct {
	barrier func(context.Context) error

	mu      sync.Mutex
	pending map[*time.Time]bool // when each request in progress began
	last    time.Time           // the end of the latest request that failed or took long
}

// begin notes a request to the log. The returned function takes its error when it has ended, and returns that error.
func (w *logWaits) begin() (end func(error) error) {
	began := time.Now()
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.pending == nil {
		w.pending = map[*time.Time]bool{}
	}
	w.pending[&began] = true
	return func(err error) error {
		w.mu.Lock()
		defer w.mu.Unlock()
		if delete(w.pending, &began); err != nil || time.Since(began) >= longLogWait {
			w.last = time.Now()
		}
		return err
	}
}

func (w *logWaits) Since(t time.Time) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	for began := range w.pending {
		if time.Since(*began) >= longLogWait {
			return true
		}
	}
	return w.last.After(t)
}

func (w *logWaits) Await(ctx context.Context) {
	for w.barrier(ctx) != nil {
		if sleep.For(ctx, longLogWait) != nil {
			return
		}
	}
}
