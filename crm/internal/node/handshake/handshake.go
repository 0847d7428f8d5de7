// Package handshake limits the connections to other members that a daemon opens concurrently.
//
// A request for all nodes of a large cluster needs hundreds of TLS handshakes. Started together, they would
// compete with the heartbeats for the CPU, and all reach their time limit together.
package handshake

import (
	"context"
	"errors"
	"io"
	"net"
	"os"
	"sync"
	"syscall"
	"time"

	"github.com/holdfast-ha/holdfast/internal/sleep"
)

const (
	// slots is the number of concurrent attempts.
	slots = 16
	// slotTime is how long Dial keeps a slot. Queries have short deadlines, and must not miss them behind silent peers.
	slotTime = 500 * time.Millisecond
	// attemptTime exceeds the transport's own limit for an attempt on all links.
	attemptTime = 10 * time.Second
	// attempts and retryPause apply to DialRetrying.
	attempts   = 4
	retryPause = 250 * time.Millisecond
)

// DialFunc opens a connection and sends nothing but the handshake.
type DialFunc func(context.Context) (net.Conn, error)

// Limiter runs attempts in the order of their arrival. Copies share their slots.
type Limiter struct{ taken chan struct{} }

// NewLimiter returns a limiter whose slots are all free.
func NewLimiter() Limiter { return Limiter{make(chan struct{}, slots)} }

// Dial waits for a slot and calls open once.
func (l Limiter) Dial(ctx context.Context, open DialFunc) (net.Conn, error) {
	return l.dial(ctx, open, slotTime)
}

func (l Limiter) dial(ctx context.Context, open DialFunc, keepSlot time.Duration) (net.Conn, error) {
	select {
	case l.taken <- struct{}{}:
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	release := sync.OnceFunc(func() { <-l.taken })
	defer release()
	defer time.AfterFunc(keepSlot, release).Stop()
	return open(ctx)
}

// DialRetrying is like Dial, but repeats an attempt that failed in a way typical of a busy peer.
// Each attempt keeps its slot to the end, because it may be slow for lack of CPU time on this node.
func (l Limiter) DialRetrying(ctx context.Context, open DialFunc) (net.Conn, error) {
	for attempt := 1; ; attempt++ {
		conn, err := l.dial(ctx, open, attemptTime)
		if attempt == attempts || !transient(err) {
			return conn, err
		}
		if sleep.For(ctx, retryPause) != nil {
			return nil, ctx.Err()
		}
	}
}

func transient(err error) bool {
	return errors.Is(err, context.DeadlineExceeded) || errors.Is(err, os.ErrDeadlineExceeded) ||
		errors.Is(err, io.EOF) || errors.Is(err, syscall.ECONNRESET)
}
