package sim

import (
	"slices"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/fleet/roll"
	"github.com/holdfast-ha/holdfast/crm/state"
)

func TestRollsKeepTheirPromises(t *testing.T) {
	var sum Stats
	for _, seed := range []uint64{1, 2, 3, 4, 5, 6, 7, 1431} { // the last one replaces a node in its reboot
		r, err := Run(t.Context(), Options{Seed: seed, Rolls: true, Duration: 40 * time.Second})
		if err != nil || r.Violation != nil {
			t.Errorf("seed %d, %d nodes: %v, %v\n%v", r.Seed, r.Nodes, r.Violation, err, r.Faults)
		}
		sum.Add(r.Stats)
	}
	if sum.Rolls < 5 || sum.Turns < 20 || sum.Fencings == 0 {
		t.Errorf("nothing was put to the test: %+v", sum)
	}
}

// bendsTurns is a mutant that changes each turn before a command meets it.
func bendsTurns(bend func(*roll.Turn, *state.Command)) mutant {
	return mutant{entry: func(s *state.State, c *state.Command) *state.State {
		if !s.Roll.Open() {
			return s
		}
		own, r := *s, *s.Roll
		own.Roll, r.Turns = &r, slices.Clone(r.Turns)
		for i := range r.Turns {
			bend(&r.Turns[i], c)
		}
		return &own
	}}
}

func TestMutantsOfRolls(t *testing.T) {
	const s = time.Second
	othersStandBy := []Fault{{At: 7 * s, For: 30 * s, Kind: "standby", Node: 2, With: 1}, {At: 7 * s, For: 30 * s, Kind: "standby", Node: 3, With: 1}}
	for _, m := range []struct {
		rule, promise string
		faults        []Fault
		mutant        mutant
	}{
		{"each node is asked anew whether it may go", "I33", othersStandBy, mutant{asksOnce: true}},
		{"a reboot is over when the boot is another one", "I35", []Fault{}, bendsTurns(func(t *roll.Turn, _ *state.Command) {
			if t.Step == roll.Running && t.End.Result != "" {
				t.Boot = 0
			}
		})},
		{"an order is for one boot", "I34", []Fault{}, bendsTurns(func(t *roll.Turn, c *state.Command) {
			if c.Join != nil && c.Join.Node == t.Node && t.Step == roll.Running && t.Boot != c.Join.Boot {
				t.Boot, t.End.Result = c.Join.Boot, ""
			}
		})},
		{"a wave has no more nodes than allowed", "I32", []Fault{}, mutant{entry: func(s *state.State, c *state.Command) *state.State {
			if c.StepRoll != nil && c.StepRoll.To == roll.Draining {
				c.StepRoll.Nodes = s.Roll.In(roll.Queued)[:min(2, len(s.Roll.In(roll.Queued)))]
			}
			return s
		}}},
	} {
		t.Run(m.rule, func(t *testing.T) {
			o := Options{Seed: 1, Nodes: 3 + 2*count(m.promise == "I32"), Rolls: true, Duration: 40 * s, Faults: m.faults, mutant: m.mutant}
			r := noticed(t, o)
			for ; r.Violation.Promise != m.promise && r.Seed < 10; r = noticed(t, o) { // a mutant may break another promise first
				o.Seed, o.mutant = r.Seed, mutant{}
				if whole, err := Run(t.Context(), o); err != nil || whole.Violation != nil {
					t.Fatalf("seed %d with the rule: %v, %v", o.Seed, whole.Violation, err)
				}
				o.Seed, o.mutant = r.Seed+1, m.mutant
			}
			if t.Logf("seed %d notices: %v", r.Seed, r.Violation); r.Violation.Promise != m.promise {
				t.Errorf("it breaks %v, not %s", r.Violation, m.promise)
			}
		})
	}
}
