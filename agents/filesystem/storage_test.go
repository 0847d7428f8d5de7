package filesystem

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/agents"
)

// Each case lists the results of monitors with an interval of 20 s and a timeout of 40 s.
// The kernel's side is tested on virtual machines.
func TestStorageChecks(t *testing.T) {
	const ok, degraded, failed = agents.OK, agents.Degraded, agents.ErrGeneric
	for name, c := range map[string]struct {
		hangs, fails time.Duration
		shutDown     error
		want         []agents.Code
	}{
		"healthy":           {want: []agents.Code{ok, ok, ok}},
		"quick path change": {hangs: 4 * time.Second, want: []agents.Code{ok, ok, ok}},
		"slow path change":  {hangs: 35 * time.Second, want: []agents.Code{degraded, degraded, ok}},
		"lasting hang":      {hangs: time.Minute, want: []agents.Code{degraded, degraded, failed}},
		"brief errors":      {fails: 30 * time.Second, want: []agents.Code{degraded, degraded, ok}},
		"lasting errors":    {fails: time.Minute, want: []agents.Code{degraded, degraded, failed}},
		"shut down":         {fails: time.Second, shutDown: unix.EIO, want: []agents.Code{failed, failed, failed}},
	} {
		synctest.Test(t, func(t *testing.T) {
			var checks storageChecks
			var got []agents.Code
			began := time.Now()
			access := func() (unreadable, shutDown error) {
				if <-time.After(c.hangs - time.Since(began)); time.Since(began) < c.fails {
					unreadable = unix.EIO
				}
				return unreadable, c.shutDown
			}
			for range c.want {
				ctx, cancel := context.WithTimeout(t.Context(), 40*time.Second)
				got = append(got, checks.check(ctx, config{}, access).Code)
				cancel()
				<-time.After(20 * time.Second)
			}
			if !slices.Equal(got, c.want) {
				t.Errorf("%s: got %v, want %v", name, got, c.want)
			}
		})
	}
}
