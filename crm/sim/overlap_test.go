package sim

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/testenv"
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

// TestAllPairsOfFaults runs each fault during each other one. The shape of the cluster changes from pair to pair;
// 'make soak' runs each pair on every shape, and for longer.
func TestAllPairsOfFaults(t *testing.T) {
	shapes := []Options{{Nodes: 2}, {Nodes: 3}, {Nodes: 2, Witness: true}}
	for i := range len(pairKinds) * len(pairKinds) {
		for j, o := range shapes {
			o.Seed, o.Duration = uint64(i), 20*time.Second
			if testenv.Soak() {
				o.Duration = time.Minute
			} else if i%len(shapes) != j {
				continue
			}
			o.Faults = overlapping(rand.New(rand.NewPCG(o.Seed, 0)), o.Nodes, o.Duration, pairKinds[i/len(pairKinds)], pairKinds[i%len(pairKinds)])
			if r, err := Run(t.Context(), o); err != nil || r.Violation != nil {
				t.Errorf("seed %d, shape %d: %v, %v\n%v", o.Seed, j, err, r.Violation, o.Faults)
			}
		}
	}
}

func TestMachineMutants(t *testing.T) {
	fault := func(kind string, node int, at, during time.Duration) Fault {
		return Fault{Kind: kind, Node: node, With: 1 + node%2, At: at * time.Second, For: during * time.Second}
	}
	ownClock := func(s *state.State, c *state.Command) *state.State { c.Clock = 0; return s }
	forgetsDevice := func(s *state.State, c *state.Command) *state.State {
		own := *s
		own.Answered, c.Log = nil, 0 // a newer command would restore it
		return &own
	}
	for _, m := range []struct {
		rule, promises string
		nodes          int
		mutant         mutant
		faults         func(node int) []Fault
	}{
		{"an only voter waits for the former voters", "I1 I2 I4", 2, mutant{trustsOwnDisk: true}, func(n int) []Fault { return []Fault{fault("revert-survivor", n, 0, 20)} }},
		{"a disk belongs to one machine", "I1", 3, mutant{startsAnywhere: true}, func(n int) []Fault { return []Fault{fault("clone-disk", n, 0, 20)} }},
		{"a machine that answers is not off", "I1", 3, mutant{ignoresKernel: true}, func(n int) []Fault { return []Fault{fault("migrated", n, 0, 30)} }},
		{"the node with a carrier wins", "I7", 2, mutant{ignoresCarrier: true}, func(n int) []Fault { return []Fault{fault("carrier", n, 0, 40)} }},
		{"commands carry the cluster's time", "I39", 2, mutant{entry: ownClock}, func(n int) []Fault { return []Fault{fault("clock", n, 0, 10)} }},
		{"the log has reserved space", "I37", 3, mutant{noReserve: true}, func(n int) []Fault {
			return []Fault{fault("disks-full", n, 0, 40), fault("blackout", n, 0, 1)}
		}},
		{"a stop without quorum delays only related starts", "I38", 3, mutant{awaitsAllStops: true}, func(n int) []Fault {
			return []Fault{fault("long-stop", n, 0, 40), fault("outage", n, 1, 6), fault("crash", n, 3, 30)}
		}},
		{"a fence device protects while it moves", "I38", 2, mutant{entry: forgetsDevice}, func(n int) []Fault {
			return []Fault{fault("slow-device", n, 0, 40), fault("crash", n, 1, 30)}
		}},
	} {
		t.Run(m.rule, func(t *testing.T) {
			for seed := range 12 {
				o := Options{Seed: uint64(seed), Nodes: m.nodes, Duration: 40 * time.Second, Faults: m.faults(1 + seed%m.nodes)}
				if r, err := Run(t.Context(), o); err != nil || r.Violation != nil {
					t.Fatalf("seed %d with the rule: %v, %v", seed, r.Violation, err)
				}
				o.mutant = m.mutant
				if r, _ := Run(t.Context(), o); r.Violation != nil && slices.Contains(strings.Fields(m.promises), r.Violation.Promise) {
					return
				}
			}
			t.Errorf("no seed breaks %s without the rule", m.promises)
		})
	}
}
