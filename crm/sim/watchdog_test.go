package sim

import (
	"strings"
	"testing"
	"time"
)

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
	cannotStop := []Fault{
		{At: 5 * time.Second, For: 30 * time.Second, With: 1, Kind: "no-stop", Node: 2},
		{At: 5 * time.Second, For: 30 * time.Second, With: 1, Kind: "cut", Node: 2},
	}
	for _, m := range []struct {
		rule   string // that is switched off
		mutant mutant
	}{
		{"who is not vouched for is not fed", mutant{alwaysFeeds: true}},
		{"the others wait until a watchdog has bitten", mutant{skipsWatchdogWait: true}},
		{"only an idle node suspends its watchdog", mutant{suspendsWhileBusy: true}},
	} {
		t.Run(m.rule, func(t *testing.T) {
			r := noticed(t, Options{Seed: 1, Nodes: 3, Watchdogs: true, Duration: 40 * time.Second, Faults: cannotStop, mutant: m.mutant})
			t.Logf("seed %d notices: %v", r.Seed, r.Violation)
		})
	}
}

// Each node in turn is cut off for longer than its lease. Only one that cannot stop its resources is reset.
func TestWatchdogSparesANodeThatStops(t *testing.T) {
	for _, o := range []Options{{Seed: 1, Nodes: 3}, {Seed: 2, Nodes: 2, Witness: true}, {Seed: 5, Nodes: 3}} {
		var trace strings.Builder
		o.Watchdogs, o.Trace, o.Duration = true, &trace, 150*time.Second
		for n := range o.Nodes {
			o.Faults = append(o.Faults, Fault{At: time.Duration(10+45*n) * time.Second, For: 25 * time.Second, With: 1, Kind: "cut", Node: n + 1})
		}
		r, err := Run(t.Context(), o)
		if rejoins := strings.Count(trace.String(), "restarts its daemon to rejoin"); err != nil || r.Violation != nil || r.Stats.Fencings > 0 || rejoins != o.Nodes {
			t.Errorf("seed %d: %d resets, %d rejoins: %v, %v", o.Seed, r.Stats.Fencings, rejoins, r.Violation, err)
		}
		for _, cut := range o.Faults {
			o.Faults = append(o.Faults, Fault{At: cut.At, For: cut.For, With: 1, Kind: "no-stop", Node: cut.Node})
		}
		if r, err = Run(t.Context(), o); err != nil || r.Violation != nil || r.Stats.Fencings == 0 {
			t.Errorf("seed %d with failing stops: %d resets: %v, %v", o.Seed, r.Stats.Fencings, r.Violation, err)
		}
	}
}

// A daemon freezes just after it has begun a start on an idle node.
func TestWatchdogIsArmedBeforeAStart(t *testing.T) {
	for delay := 20 * time.Millisecond; delay < time.Second; delay += 40 * time.Millisecond {
		o := Options{Seed: 3, Nodes: 3, Watchdogs: true, Duration: 40 * time.Second, mutant: mutant{startsUnleased: true}, Faults: []Fault{
			{At: time.Second, For: 5 * time.Second, With: 1, Kind: "standby", Node: 3},
			{At: 10 * time.Second, For: 5 * time.Second, With: 1, Kind: "standby", Node: 1},
			{At: 10*time.Second + delay, For: 28 * time.Second, With: 1, Kind: "freeze", Node: 3},
		}}
		if r, _ := Run(t.Context(), o); r.Violation != nil {
			t.Logf("%v: %v", o.Faults, r.Violation)
			o.mutant = mutant{}
			if r, err := Run(t.Context(), o); err != nil || r.Violation != nil {
				t.Errorf("without the mutant: %v, %v", r.Violation, err)
			}
			return
		}
	}
	t.Error("no run notices the mutant")
}
