package lane

import (
	"time"

	"github.com/holdfast-ha/holdfast/crm/state"
)

const (
	yieldPeriod     = 2 * time.Second // after a fencing begins, and again after it ends
	yieldPerRequest = 10 * time.Millisecond
	maxYield        = 200 * time.Millisecond // far below the shortest session timeout
)

// Yield slows a member's writes at the start of a failover, to leave CPU and disk time for agents. The zero value is ready.
type Yield struct {
	seen  fencingProgress
	until time.Time
}

type fencingProgress struct {
	running   int
	succeeded uint64 // log index of the latest success
}

// Pause returns how long to wait after a batch with the given number of requests.
func (y *Yield) Pause(now time.Time, s *state.State, requests int) time.Duration {
	progress := fencingProgress{len(s.Fencing), y.seen.succeeded}
	if n := len(s.FenceLog); n > 0 && s.FenceLog[n-1].OK {
		progress.succeeded = s.FenceLog[n-1].Index
	}
	if progress != y.seen && len(s.Fencing)+len(s.Pending) > 0 {
		y.seen, y.until = progress, now.Add(yieldPeriod)
	}
	if !now.Before(y.until) {
		return 0
	}
	return min(time.Duration(requests-1)*yieldPerRequest, maxYield)
}
