package daemon

import (
	"context"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/fault"
	"github.com/holdfast-ha/holdfast/internal/notify"
	"github.com/holdfast-ha/holdfast/membership/storage"
)

// reservePeriod is how often the reserve is filled up.
const reservePeriod = 2 * time.Second

// runReserve holds disk space back for the log, and reports a disk that is too full for that.
func (s *storeService) runReserve(ctx context.Context) {
	tick := time.NewTicker(reservePeriod)
	defer tick.Stop()
	for {
		var found fault.List
		if storage.FillReserve(MembershipDir(s.stateDir)) {
			found = fault.List{{Code: fault.NoSpace, Text: "the disk under " + s.stateDir + " is full: failovers use reserved space, but jobs and writes to the store are refused"}}
		}
		s.diskFull.Store(&found)
		if me := s.Machine.State().Nodes[s.Name]; me != nil && me.DiskIsFull() != (found != nil) {
			s.publishFaults(ctx)
		}
		if notify.Wait(ctx, tick.C) != nil {
			return
		}
	}
}
