package sim

import (
	"testing"
	"time"
)

// In a storm some other fault usually excuses a needless fencing, or restarts the daemon that lacks its vote.
func TestTwoOverlappingFaults(t *testing.T) {
	const ms = time.Millisecond
	for name, o := range map[string]Options{
		"a fenced node boots without streams, and gets its vote back": {Seed: 1, Faults: []Fault{
			{At: 1000 * ms, For: 1000 * ms, Kind: "fence", Node: 3, With: 1},
			{At: 1000 * ms, For: 25000 * ms, Kind: "streams", Node: 3, With: 1},
		}},
		"a leader that cannot send fences no healthy node": {Seed: 110, Faults: []Fault{
			{At: 1900 * ms, For: 13600 * ms, Kind: "cut", Node: 3, With: 1},
			{At: 2200 * ms, For: 21900 * ms, Kind: "streams-out", Node: 1, With: 2},
		}},
	} {
		o.Nodes, o.Duration = 3, 30*time.Second
		if r, err := Run(t.Context(), o); err != nil || r.Violation != nil {
			t.Errorf("%s: %v, %v", name, err, r.Violation)
		}
	}
}
