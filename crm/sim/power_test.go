package sim

import (
	"bytes"
	"strings"
	"testing"
	"time"
)

// TestADeviceThatLiesAboutEverything says "off", and "off" again when it is asked for the
// status. The target's heartbeats contradict it, so nobody believes it, and the fencing
// that was asked for is done when the device works again.
func TestADeviceThatLiesAboutEverything(t *testing.T) {
	var trace bytes.Buffer
	r, err := Run(t.Context(), Options{Seed: 1, Nodes: 3, Duration: 40 * time.Second, Trace: &trace, Faults: []Fault{
		{At: time.Second, For: 15 * time.Second, Kind: "fence-blind", Node: 1, With: 2},
		{At: 2 * time.Second, For: time.Second, Kind: "fence", Node: 2, With: 1},
	}})
	if err != nil || r.Violation != nil {
		t.Fatal(err, r.Violation)
	}
	lie, truth := strings.Index(trace.String(), "ALARM"), strings.Index(trace.String(), "is off: fenced by")
	if lie < 0 || truth < lie || r.Stats.Fencings != 1 {
		t.Errorf("the lie was noticed at %d, the target fenced at %d, %d times", lie, truth, r.Stats.Fencings)
	}
}

// TestSwappedDevices: n1 freezes, and what it runs goes on. The device says that n1 is off, and
// has switched another node off, or the very node that asked. What n1 runs must not start
// elsewhere on that word.
func TestSwappedDevices(t *testing.T) {
	alarms, twice := 0, 0
	for nodes := 3; nodes <= 5; nodes++ {
		for seed := uint64(1); seed <= 4; seed++ {
			var trace bytes.Buffer
			o := Options{Seed: seed, Nodes: nodes, Duration: 40 * time.Second, Trace: &trace, Faults: []Fault{
				{At: time.Second, For: 33 * time.Second, Kind: "fence-swapped", Node: 1, With: 2}, // ends before the power-on is repeated
				{At: 2 * time.Second, For: 30 * time.Second, Kind: "freeze", Node: 1, With: 2},
			}}
			r, err := Run(t.Context(), o)
			if err != nil || r.Violation != nil {
				t.Errorf("%d nodes, seed %d: %v %v", nodes, seed, err, r.Violation)
			}
			alarms += strings.Count(trace.String(), "the device seems to control n2")
			o.mutant, o.Trace = mutant{ignoresOthers: true, ignoresKernel: true}, nil
			if r, err = Run(t.Context(), o); err == nil && r.Violation != nil && r.Violation.Promise == "I1" {
				twice++
			}
		}
	}
	if alarms == 0 || twice == 0 {
		t.Errorf("%d alarms; %d services ran twice where nobody looked who else fell silent", alarms, twice)
	}
}
