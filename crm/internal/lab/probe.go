package lab

import (
	"cmp"
	"context"
	"fmt"
	"net/netip"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/hosts"
)

// Probe is a service that a client asks.
type Probe struct {
	Target netip.AddrPort
	HTTP   bool // for a page instead of a connection
	// Away is told of each gap when it is over. It may be nil.
	Away func(Gap)
}

// Run asks the service each 10 ms from the host with that process 1, until ctx or the
// host ends.
func (p *Probe) Run(ctx context.Context, init int) (*Report, error) {
	space, err := os.Open(fmt.Sprintf("/proc/%d/ns/net", init))
	if err != nil {
		return nil, hosts.ErrOff
	}
	defer space.Close()
	var mu sync.Mutex
	began := time.Now()
	counted := &tally{last: began}
	asking := hosts.ProbeFrom(space, p.Target, p.HTTP, func(a hosts.Answer) {
		mu.Lock()
		defer mu.Unlock()
		counted.add(a.Asked)
	})
	tick := time.NewTicker(hosts.AnswerLimit)
	defer tick.Stop()
	for over := false; !over; {
		select {
		case now := <-tick.C:
			mu.Lock()
			gaps := slices.Clone(counted.settle(now.Add(-2 * hosts.AnswerLimit)))
			mu.Unlock()
			if p.Away != nil {
				for _, gap := range gaps {
					p.Away(gap)
				}
			}
			over = !hosts.Runs(init) || asking.Err() != nil
		case <-ctx.Done():
			over = true
		}
	}
	asking.Stop()
	if err := asking.Err(); err != nil {
		return nil, fail(api.Unavailable, "%v", err)
	}
	report := counted.report(p.Target.String(), began, time.Now())
	report.Unanswered = asking.Unanswered()
	return report, nil
}

// Report is what a client saw of a service.
type Report struct {
	Target  string    `json:"target"`
	Began   time.Time `json:"began"`
	MS      int64     `json:"ms"` // how long it was asked
	Answers int       `json:"answers"`
	Longest int64     `json:"longest-ms"` // time without answers, 0 if none was worth telling
	Gaps    []Gap     `json:"gaps"`       // in order

	// Unanswered are the questions that were refused or got no answer in time. Behind a balancer they need make no gap.
	Unanswered int `json:"unanswered,omitempty"`
}

// Gap is a time without answers.
type Gap struct {
	From time.Time `json:"from"` // when the last question before it was asked that was answered, or the first one
	MS   int64     `json:"ms"`
	Open bool      `json:"open,omitempty"` // it lasted until the end
}

// gapLimit is the shortest gap worth telling: with a question every 10 ms, a machine
// that is busy makes smaller ones by itself.
const gapLimit = 100 * time.Millisecond

// tally counts answers and finds the gaps between them. It remembers no more than the
// answers of the latest second, so that a service can be asked for days.
type tally struct {
	answers int
	gaps    []Gap
	last    time.Time   // the latest question that was answered, among those that are settled; at first the beginning
	recent  []time.Time // questions answered since; an earlier one may still be answered
}

// add takes an answer to a question that was asked then.
func (t *tally) add(asked time.Time) {
	t.answers++
	t.recent = append(t.recent, asked)
}

// settle takes up the questions before a time, none of which can be answered any more,
// and returns the gaps that have ended.
func (t *tally) settle(before time.Time) []Gap {
	slices.SortFunc(t.recent, time.Time.Compare)
	known := len(t.gaps)
	n := 0
	for ; n < len(t.recent) && t.recent[n].Before(before); n++ {
		asked := t.recent[n]
		if away := asked.Sub(t.last); away > gapLimit {
			t.gaps = append(t.gaps, Gap{From: t.last, MS: away.Milliseconds()})
		}
		t.last = asked
	}
	t.recent = slices.Delete(t.recent, 0, n)
	return t.gaps[known:]
}

// report ends the counting.
func (t *tally) report(target string, began, ended time.Time) *Report {
	t.settle(ended.Add(time.Hour))
	// Without the latest questions, whose answers nobody has waited for.
	if away := ended.Sub(t.last); away > hosts.AnswerLimit {
		t.gaps = append(t.gaps, Gap{From: t.last, MS: away.Milliseconds(), Open: true})
	}
	r := &Report{Target: target, Began: began, MS: ended.Sub(began).Milliseconds(), Answers: t.answers, Gaps: append([]Gap{}, t.gaps...)}
	if len(t.gaps) > 0 {
		r.Longest = slices.MaxFunc(t.gaps, func(a, b Gap) int { return cmp.Compare(a.MS, b.MS) }).MS
	}
	return r
}
