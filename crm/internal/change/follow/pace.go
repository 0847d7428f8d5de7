package follow

import (
	"context"
	"time"
)

// pace keeps a follower from deciding in each gap between two batches of a large change. Where a decision is
// costly, the next one waits until the state has rested for longer than the controller needs for its own.
type pace struct {
	cost time.Duration // of the last costly decision
	at   time.Time     // when that ended
}

const (
	costly      = 10 * time.Millisecond
	perResource = 25 * time.Microsecond
	longestRest = 2 * time.Second
	restless    = 30 // times the cost: after so long a decision is made though the state never rests
)

// newPace expects a cost by the number of resources, for the first decision would come with the controller's.
func newPace(resources int) (p pace) {
	p.note(time.Duration(resources) * perResource)
	return p
}

// await reports whether to decide now. It is false if the state changes meanwhile.
func (p *pace) await(ctx context.Context, changed <-chan struct{}) bool {
	if time.Since(p.at) >= restless*p.cost {
		return true
	}
	select {
	case <-time.After(min(2*p.cost, longestRest)):
		return true
	case <-changed:
	case <-ctx.Done():
	}
	return false
}

// note takes the time of a decision that has just ended.
func (p *pace) note(took time.Duration) {
	if took >= costly {
		p.cost, p.at = took, time.Now()
	}
}
