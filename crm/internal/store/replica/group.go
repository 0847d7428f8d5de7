package replica

import (
	"sync/atomic"
	"time"

	"github.com/holdfast-ha/holdfast/internal/notify"
)

const (
	minGroup      = 8        // requests in a round, below which the next round starts immediately
	largeBatch    = 64 << 10 // bytes, above which a larger batch saves little
	maxGroupDelay = 4 * time.Millisecond
)

// group delays a round of the log until most clients of the previous round have sent their next request, like
// PostgreSQL's commit_delay. A round costs the same messages and fsyncs regardless of its size.
type group struct {
	missing  atomic.Int64
	complete chan struct{} // holds one value
}

func newGroup() *group { return &group{complete: make(chan struct{}, 1)} }

// arrive counts a new request.
func (g *group) arrive() {
	if g.missing.Add(-1) == 0 {
		notify.Send(g.complete)
	}
}

// await is called after a round has answered some requests. The wait is shorter after a fast round.
func (g *group) await(answered int, took time.Duration) {
	if answered < minGroup {
		return
	}
	select {
	case <-g.complete: // from a group that was completed too late
	default:
	}
	g.missing.Store(int64(answered) * 3 / 4)
	select {
	case <-g.complete:
	case <-time.After(min(8*took, maxGroupDelay)):
	}
}
