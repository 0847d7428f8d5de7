package daemon

import (
	"context"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/fault"
	"github.com/holdfast-ha/holdfast/membership/storage"
)

// reservePeriod is how often the reserve is filled up.
const reservePeriod = 2 * time.Second

// runReserve holds disk space back for the log, and reports a disk that is too full for that.
func (d *Daemon) runReserve(ctx context.Context) {
	tick := time.NewTicker(reservePeriod)
	defer tick.Stop()
	for {
		var found fault.List
		if storage.FillReserve(MembershipDir(d.cfg.StateDir)) {
			found = fault.List{{Code: fault.NoSpace, Text: "the disk under " + d.cfg.StateDir + " is full: failovers use reserved space, but jobs and writes to the store are refused"}}
		}
		d.diskFull.Store(&found)
		if me := d.State().Nodes[d.name]; me != nil && me.DiskIsFull() != (found != nil) {
			d.publishFaults(ctx)
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			return
		}
	}
}
