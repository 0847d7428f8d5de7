package daemon

import (
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/control"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

func TestALargeDecisionServesReadersLonger(t *testing.T) {
	at := time.Unix(1000, 0)
	for name, c := range map[string]struct {
		resources int
		age       time.Duration
		index     uint64
		recheck   time.Time
		banEnds   int64
		want      bool
	}{
		"small and new":         {resources: 10, age: time.Second / 2, want: true},
		"small":                 {resources: 10, age: time.Second},
		"large":                 {resources: 5000, age: 3 * time.Second, want: true},
		"large and old":         {resources: 5000, age: 5 * time.Second},
		"the state has changed": {resources: 5000, index: 1},
		"a rule is due":         {resources: 5000, age: 3 * time.Second, recheck: at.Add(2 * time.Second)},
		"a ban has ended":       {resources: 5000, age: 3 * time.Second, banEnds: 1003},
		"a ban ends later":      {resources: 5000, age: 3 * time.Second, banEnds: 1004, want: true},
	} {
		s := state.New()
		s.Index, s.Settings.Rules = c.index, []state.ManualRule{{Expires: c.banEnds}}
		d := &control.Decision{At: at, Plan: &policy.Plan{Placement: make([]policy.Placement, c.resources), RecheckAt: c.recheck}}
		if got := servesReaders(d, s, at.Add(c.age)); got != c.want {
			t.Errorf("%s: %v", name, got)
		}
	}
}
