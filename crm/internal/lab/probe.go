package lab

import (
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
