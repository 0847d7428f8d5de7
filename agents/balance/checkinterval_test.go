package balance

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-ha/holdfast/internal/check"
)

// silence lets a server fall silent after its first answer. It returns when the check fails it, and
// how many questions were open at once.
func silence(t *testing.T, c check.Check) (failed time.Duration, together int32) {
	synctest.Test(t, func(t *testing.T) {
		ctx, stop := context.WithCancel(t.Context())
		defer stop()
		began, health := time.Now(), check.Health{Good: true}
		var open, most atomic.Int32
		askRepeatedly(ctx, c, func() check.Answer {
			if time.Since(began) == 0 {
				return check.Answer{OK: true}
			}
			most.Store(max(most.Load(), open.Add(1)))
			defer open.Add(-1)
			time.Sleep(c.Timeout)
			return check.Answer{}
		}, func(a check.Answer, _ time.Time) {
			if health = health.After(a, c); !health.Good && failed == 0 {
				failed = time.Since(began)
				stop()
			}
		})
		together = most.Load()
	})
	return failed, together
}

func TestASilentServerFailsInTimeForTheWrite(t *testing.T) {
	for _, c := range []check.Check{
		{Interval: time.Second, Timeout: 500 * time.Millisecond, FailAfter: 3},
		{Interval: 10 * time.Second, Timeout: 5 * time.Second, FailAfter: 1},
		{Interval: 2 * time.Second, Timeout: 5 * time.Second, FailAfter: 4},
	} {
		limit := time.Duration(c.FailAfter)*c.Interval + c.Timeout
		if failed, _ := silence(t, c); failed != limit-writeReserve {
			t.Errorf("%+v: failed after %s, with a limit of %s", c, failed, limit)
		}
	}
}

func TestAProgramDoesNotRunBesideItself(t *testing.T) {
	if _, together := silence(t, check.Check{Kind: check.Exec, Interval: time.Second, Timeout: 5 * time.Second, FailAfter: 3}); together != 1 {
		t.Errorf("%d ran at once", together)
	}
}
