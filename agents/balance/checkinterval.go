package balance

import (
	"context"
	"time"

	"github.com/holdfast-ha/holdfast/internal/check"
)

// A failed server must be out of the kernel's table within fail-after intervals and one timeout.
// If it falls silent just after an answer, questions at the full interval take all of that time,
// and leave none for the write. So they come a little sooner, and do not wait for each other.
const (
	writeReserve = 300 * time.Millisecond // gained over fail-after questions
	maxOpen      = 10                     // questions of one check to one server
)

// period is the time from one question to the next: the interval, less at most a tenth.
func period(c check.Check) time.Duration {
	return c.Interval - min(c.Interval/10, writeReserve/time.Duration(c.FailAfter))
}

// question is one run of a check that has begun.
type question struct {
	asked  time.Time
	answer chan check.Answer
}

// askRepeatedly asks at the check's pace until ctx ends, and hands over the answers in the order of
// their questions. A program never runs beside itself.
func askRepeatedly(ctx context.Context, c check.Check, ask func() check.Answer, take func(check.Answer, time.Time)) {
	limit := min(c.FailAfter, maxOpen)
	if c.Kind == check.Exec {
		limit = 1
	}
	tick := time.NewTicker(period(c))
	defer tick.Stop()
	var open []question
	for due := true; ctx.Err() == nil; {
		if due && len(open) < limit {
			q := question{time.Now(), make(chan check.Answer, 1)}
			go func() { q.answer <- ask() }()
			open, due = append(open, q), false
		}
		var oldest chan check.Answer
		if len(open) > 0 {
			oldest = open[0].answer
		}
		select {
		case <-ctx.Done():
		case <-tick.C:
			due = true
		case answer := <-oldest:
			take(answer, open[0].asked)
			open = open[1:]
		}
	}
	for _, q := range open {
		<-q.answer
	}
}
