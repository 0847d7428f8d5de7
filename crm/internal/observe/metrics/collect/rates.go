package collect

import (
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/observe/metrics"
)

// Two readings that are closer give mostly rounding. Those that are further apart say little of the present step.
const (
	shortestRate = time.Second
	longestRate  = 2 * time.Minute
)

// rates turns counters into rates.
type rates struct {
	at, elapsed time.Duration
	before, now map[counter]float64
}

type counter struct {
	metric metrics.Metric
	of     string
}

// begin starts a round. It forgets the counters that the last round did not read.
func (r *rates) begin(at time.Duration) {
	if r.now == nil {
		r.before, r.now = map[counter]float64{}, map[counter]float64{}
	}
	r.before, r.now, r.elapsed, r.at = r.now, r.before, at-r.at, at
	clear(r.now)
}

// of is a counter's growth per second since the last round.
func (r *rates) of(m metrics.Metric, of string, value float64) float64 {
	before, known := r.before[counter{m, of}]
	r.now[counter{m, of}] = value
	if value < before {
		// It has wrapped or begun anew. Or a sum has missed a process that was ending, and would leap the next time.
		delete(r.now, counter{m, of})
		return unknown
	}
	if !known || r.elapsed < shortestRate || r.elapsed > longestRate {
		return unknown
	}
	return (value - before) / r.elapsed.Seconds()
}
