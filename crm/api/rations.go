package api

import (
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
)

// rationPerMinute is how often somebody who may only look can use the routes that write to a log.
const rationPerMinute = 10

// rations count these requests for each person. The zero value is ready.
type rations struct {
	mu    sync.Mutex
	since time.Time
	used  map[string]int
}

func (r *rations) take(who string, now time.Time) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if now.Sub(r.since) >= time.Minute {
		r.since, r.used = now, map[string]int{}
	}
	if r.used[who]++; r.used[who] > rationPerMinute {
		return apitypes.Errorf(apitypes.Unavailable, "who may only look can begin or end %d sessions a minute: try again in a minute", rationPerMinute)
	}
	return nil
}
