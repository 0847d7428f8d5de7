package replicated

import (
	"context"
	"os"
	"testing"
	"testing/synctest"
	"time"
)

// A connection times out by the clock, which can be before the context's timer has fired.
func TestConnectionTimeoutIsAHang(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var h Hang
		for range 100 { // both timers fire at the same time, in random order
			hung := h.Connect(t.Context(), time.Minute, func(ctx context.Context) error {
				end, _ := ctx.Deadline()
				time.Sleep(time.Until(end))
				return os.ErrDeadlineExceeded
			})
			if hung == nil || !h.Load() {
				t.Fatal("a timeout is not recorded as a hang")
			}
		}
		if h.Connect(t.Context(), time.Minute, func(context.Context) error { return os.ErrNotExist }) != nil || h.Load() {
			t.Error("an immediate error is recorded as a hang")
		}
	})
}
