package console

import (
	"context"
	"sync"
	"time"
)

// Sleep waits so long, and reports false if ctx ends first.
func Sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
		return true
	case <-ctx.Done():
		return false
	}
}

// Meanwhile calls tell after each pause while a command waits. stop ends that, and returns after the last call.
func Meanwhile(ctx context.Context, pause time.Duration, tell func(context.Context)) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	running.Go(func() {
		for Sleep(ctx, pause) {
			tell(ctx)
		}
	})
	return func() {
		cancel()
		running.Wait()
	}
}
