package follow

import (
	"context"
	"time"
)

// pace keeps a follower from deciding in each gap between two batches of a large change. Where a decision is
// costly, it waits until the state has rested for longer than the controller needs for its own.
type pace struct {
	cost   time.Duration // of a decision
	denied int           // so many looks in a row have wanted one in vain
	asked  bool          // this look has
}

const (
	costly      = 10 * time.Millisecond
	perResource = 25 * time.Microsecond // the cost that is expected of the first decision
	longestRest = 2 * time.Second
	mostDenied  = 5 // other changes may never let the state rest
)

// look begins a look at the state.
func (p *pace) look() {
	if !p.asked {
		p.denied = 0
	}
	p.asked = false
}

// await reports whether to decide now. It is false if the state changes meanwhile.
func (p *pace) await(ctx context.Context, changed <-chan struct{}) bool {
	if p.cost < costly || p.denied >= mostDenied {
		return true
	}
	select {
	case <-time.After(min(2*p.cost, longestRest)):
		return true
	case <-changed:
	case <-ctx.Done():
	}
	p.asked, p.denied = true, p.denied+1
	return false
}
