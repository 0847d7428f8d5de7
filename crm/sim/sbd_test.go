package sim

import (
	"testing"
	"time"
)

func TestSBD(t *testing.T) {
	var sum Stats
	for seed := range 12 {
		r, err := Run(t.Context(), Options{Seed: uint64(seed), Nodes: 2 + seed/6, SBD: true, Duration: 40 * time.Second})
		if err != nil || r.Violation != nil {
			t.Errorf("seed %d: %v, %v\n%v", seed, err, r.Violation, r.Faults)
		}
		sum.Add(r.Stats)
	}
	if sum.Fencings == 0 || sum.Takeovers == 0 {
		t.Errorf("the runs did not use the disks: %+v", sum)
	}
}

// A node loses its disks and the network, so that only its watchdog can stop it.
func TestSBDMutants(t *testing.T) {
	o := Options{Nodes: 2, SBD: true, Duration: 40 * time.Second, Faults: []Fault{
		{Kind: "sbd-paths", Node: 1, With: 2, For: 40 * time.Second},
		{Kind: "cut", Node: 1, With: 2, For: 40 * time.Second},
	}}
	for rule, m := range map[string]mutant{
		"a disk that cannot be read does not feed the watchdog": {feedsWithoutDisks: true},
		"a written message does not prove that a node is off":   {skipsWatchdogWait: true},
	} {
		t.Run(rule, func(t *testing.T) {
			broken, sound := o, o
			broken.mutant = m
			r := noticed(t, broken)
			if r.Violation.Promise != "I1" {
				t.Errorf("without the rule: %v", r.Violation)
			}
			sound.Seed = r.Seed
			if r, err := Run(t.Context(), sound); err != nil || r.Violation != nil {
				t.Errorf("with the rule: %v, %v", r.Violation, err)
			}
		})
	}
}
