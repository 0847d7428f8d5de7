package sim

import "testing"

// TestWatchdogsAlone: the promises hold also where nothing switches a node off but
// its own hardware.
func TestWatchdogsAlone(t *testing.T) {
	last := uint64(8)
	if testing.Short() {
		last = 4
	}
	var sum Stats
	for seed := uint64(1); seed <= last; seed++ {
		r, err := Run(t.Context(), Options{Seed: seed, Watchdogs: true})
		if err != nil {
			t.Fatal(err)
		}
		if r.Violation != nil {
			t.Errorf("seed %d, %d nodes: %v\n%v", r.Seed, r.Nodes, r.Violation, r.Faults)
		}
		sum.Add(r.Stats)
	}
	if sum.Fencings == 0 || sum.Moves == 0 {
		t.Errorf("nothing was put to the test: %+v", sum)
	}
}

// TestWatchdogMutants: the rules that see to it are needed.
func TestWatchdogMutants(t *testing.T) {
	for _, m := range []struct {
		rule   string // that is switched off
		seen   uint64
		mutant mutant
	}{
		{"who is not vouched for is not fed", 61, mutant{alwaysFeeds: true}},
		{"the others wait until a watchdog has bitten", 1, mutant{skipsWatchdogWait: true}},
	} {
		t.Run(m.rule, func(t *testing.T) {
			r := noticed(t, Options{Seed: m.seen, Watchdogs: true, mutant: m.mutant})
			t.Logf("seed %d notices: %v", r.Seed, r.Violation)
		})
	}
}
