// Package sleep provides a sleep that a context can cancel.
package sleep

import (
	"context"
	"time"
)

// For waits until the duration has passed or ctx has ended. It returns the error of ctx.
func For(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
	case <-ctx.Done():
	}
	return ctx.Err()
}
