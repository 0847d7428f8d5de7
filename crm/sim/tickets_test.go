package sim

import (
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/state"
)

func TestTicketsKeepTheirInvariants(t *testing.T) {
	var sum Stats
	for _, o := range []Options{
		{Seed: 1},
		{Seed: 2},
		{Seed: 3},
		{Seed: 4},
		{Seed: 5, Jobs: true},
		{Seed: 7, Jobs: true},
		{Seed: 127}, // a fenced node receives the log before any heartbeat
	} {
		o.Tickets, o.Duration = true, 30*time.Second
		r, err := Run(t.Context(), o)
		if err != nil || r.Violation != nil {
			t.Errorf("seed %d: %v, %v\n%v", r.Seed, r.Violation, err, r.Faults)
		}
		sum.Add(r.Stats)
	}
	if sum.Releases == 0 || sum.Outages == 0 {
		t.Errorf("the runs had no release or no outage: %+v", sum)
	}
}

func TestMutantsOfTickets(t *testing.T) {
	joins := func(continues func(*state.Join) bool) mutant {
		return mutant{entry: func(s *state.State, c *state.Command) *state.State {
			if c.Join != nil {
				c.Join.Continues = continues(c.Join)
			}
			return s
		}}
	}
	lateOrders := mutant{entry: func(s *state.State, c *state.Command) *state.State {
		if c.Begin != nil {
			c.Begin.Seen = max(c.Begin.Seen, s.Tickets[siteTicket].Changed)
		}
		return s
	}}
	fault := func(kind string, node int) Fault {
		return Fault{At: 5 * time.Second, For: 3 * time.Second, Kind: kind, Node: node, With: 1}
	}
	for _, m := range []struct {
		rule, invariant string
		faults          []Fault
		mutant          mutant
	}{
		{"a change of the ticket voids the orders that were already decided", "I46", []Fault{}, lateOrders},
		{"a power cut unconfirms the ticket", "I46", []Fault{fault("blackout", 1)}, joins(func(*state.Join) bool { return true })},
		{"an outage needs no reboot", "I46", []Fault{fault("restart", 1), fault("restart", 2), fault("restart", 3)}, joins(func(j *state.Join) bool { return !j.Cold })},
		{"a revocation waits for the stops", "I47", []Fault{}, mutant{releasesAtOnce: true}},
		{"a failover is no outage", "I48", []Fault{fault("crash", 2)}, joins(func(*state.Join) bool { return false })},
	} {
		t.Run(m.rule, func(t *testing.T) {
			r := noticed(t, Options{Seed: 1, Nodes: 3, Tickets: true, Duration: 30 * time.Second, Faults: m.faults, mutant: m.mutant})
			if t.Logf("seed %d: %v", r.Seed, r.Violation); r.Violation.Promise != m.invariant {
				t.Errorf("want a violation of %s", m.invariant)
			}
		})
	}
}

// A resource that cannot stop prevents the unfencing of its node, which must not affect a node that has access.
func TestAFrozenResourceStopsNoOtherWithDiskFencing(t *testing.T) {
	r, err := Run(t.Context(), Options{Seed: 65000051, Tickets: true, Disks: true, Duration: 30 * time.Second})
	if err != nil || r.Violation != nil {
		t.Error(err, r.Violation)
	}
}

func TestALostTicketFencesNoNodeThatMayBeBooting(t *testing.T) {
	for story, o := range map[string]Options{
		"before the first join": {Seed: 65301177, Tickets: true, Duration: 15 * time.Second},
		"after the first join":  {Seed: 65010147, Tickets: true, Disks: true, Duration: 30 * time.Second},
	} {
		if r, err := Run(t.Context(), o); err != nil || r.Violation != nil {
			t.Errorf("%s: %v, %v", story, err, r.Violation)
		}
	}
}
