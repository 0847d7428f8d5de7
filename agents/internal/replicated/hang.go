package replicated

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/holdfast-ha/holdfast/internal/times"
)

// Hang records that a server did not answer the last monitor, so that a demotion or stop kills it without waiting.
type Hang struct{ atomic.Bool }

// Connect gives a monitor's connection half of its timeout. hung is the monitor's failure if that time has passed.
func (h *Hang) Connect(ctx context.Context, timeout time.Duration, connect func(context.Context) error) (hung error) {
	limited, cancel := context.WithTimeout(ctx, timeout/2)
	defer cancel()
	if err := connect(limited); ctx.Err() == nil { // a cancelled monitor shows nothing
		if h.Store(err != nil && times.Expired(limited)); h.Load() {
			return fmt.Errorf("the server has not answered for %v, which is half of the monitor's timeout", timeout/2)
		}
	}
	return nil
}
