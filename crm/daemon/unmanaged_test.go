package daemon

import (
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/control"
	"github.com/holdfast-ha/holdfast/crm/state"
)

// What was decided before maintenance began does not tell whether an address may be put back.
func TestAnEarlierDecisionTellsUntilSomethingChanges(t *testing.T) {
	now := time.Unix(1000, 0)
	d := &control.Decision{Index: 10, At: now}
	for _, c := range []struct {
		topic string
		index uint64
		later time.Duration
		tells bool
	}{
		{"rsc:other", 20, 0, true},
		{"rsc:address", 10, 0, true},
		{"rsc:address", 11, 0, false},
		{"config", 11, 0, false},
		{"nodes", 11, 0, false},
		{"config", 5, time.Second, false},
	} {
		s := state.New()
		s.Index, s.Changed[c.topic] = 30, c.index
		if got := stillValid(d, s, "address", now.Add(c.later)); got != c.tells {
			t.Errorf("%s changed at %d, %s later: %t", c.topic, c.index, c.later, got)
		}
	}
	if stillValid(nil, state.New(), "address", now) {
		t.Error("without a decision")
	}
	s := state.New()
	on := true
	data, err := (&state.Command{SetCluster: &state.SetCluster{Maintenance: &on}}).Encode()
	if err != nil {
		t.Fatal(err)
	}
	if s, _ = state.Apply(s, state.Entry{Index: 11, Term: 1, Data: data}); stillValid(d, s, "address", now) {
		t.Error("maintenance began, and the earlier decision still counts")
	}
}
