package balance

import (
	"context"
	"maps"
	"time"

	"github.com/holdfast-ha/holdfast/internal/sleep"
)

const (
	// gathering is how long a changed verdict waits for others, so that servers that fail together
	// make one entry in the log.
	gathering = 100 * time.Millisecond

	recordTimeout = 5 * time.Second
)

// record keeps the verdicts in the log equal to the director's, until ctx ends. It runs beside the
// director, so that traffic never waits for the log. What changed just before a stop is still
// written, because the next director starts from it.
func (d *director) record(ctx context.Context) {
	for stopped := false; !stopped; {
		select {
		case <-ctx.Done():
		case <-d.unrecorded:
			_ = sleep.For(ctx, gathering)
		}
		stopped = ctx.Err() != nil
		cluster, all := d.agent.cluster(), d.judge.all()
		if cluster == nil || !d.inherited.Load() || d.agent.life.Err() != nil || maps.EqualFunc(all, cluster.Verdicts(d.name), sameVerdict) {
			continue
		}
		limited, cancel := context.WithTimeout(d.agent.life, recordTimeout)
		err := cluster.Record(limited, d.name, all)
		cancel()
		if err != nil || !maps.EqualFunc(all, cluster.Verdicts(d.name), sameVerdict) {
			d.agent.log.Debug("server check results are not recorded in the cluster log yet", "resource", d.name, "error", err)
			_ = sleep.For(ctx, time.Second)
		}
	}
}

func sameVerdict(a, b Verdict) bool {
	return a.Good == b.Good && a.Since == b.Since && a.Away == b.Away && a.Server == b.Server && a.Checks == b.Checks
}
