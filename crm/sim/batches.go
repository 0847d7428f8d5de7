package sim

import (
	"github.com/holdfast-ha/holdfast/crm/state"
)

// resultBatch holds the results that wait for a common entry.
type resultBatch struct {
	results state.Results
	waiters []func(reply)
}

// proposeResult brings a result to the log. With world.gather, it shares an entry with those that follow it closely.
func (d *daemon) proposeResult(r state.Result, then func(reply)) {
	if d.h.w.gather == 0 {
		d.insist(state.Command{By: d.h.name, Result: &r}, then)
		return
	}
	if len(d.batch.results) == 0 {
		d.after(d.h.w.gather, d.proposeBatch)
	}
	d.batch = resultBatch{append(d.batch.results, r), append(d.batch.waiters, then)}
}

func (d *daemon) proposeBatch() {
	batch := d.batch
	d.batch = resultBatch{}
	d.insist(state.Command{By: d.h.name, Results: &batch.results}, func(a reply) {
		for _, then := range batch.waiters {
			then(a)
		}
	})
}
