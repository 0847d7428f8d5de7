package sim

import (
	"time"

	"github.com/holdfast-ha/holdfast/crm/state"
)

// notifyView schedules watchView. With world.gather, it sees only the latest of several views.
func (d *daemon) notifyView() {
	if w := d.h.w; w.gather == 0 || !d.viewDue {
		d.viewDue = true
		d.after(w.gather+w.between(0, time.Millisecond), func() {
			d.viewDue = false
			d.watchView()
		})
	}
}

// resultsIn returns the results of a command, which may be nil.
func resultsIn(c *state.Command) state.Results {
	switch {
	case c != nil && c.Result != nil:
		return state.Results{*c.Result}
	case c != nil && c.Results != nil:
		return *c.Results
	}
	return nil
}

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
