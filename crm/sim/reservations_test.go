package sim

import (
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/agents/fake"
)

// TestDisksAlone: the promises hold also where a node that was fenced runs on, without
// its disks.
func TestDisksAlone(t *testing.T) {
	last := uint64(12)
	if testing.Short() {
		last = 6
	}
	var sum Stats
	for seed := uint64(1); seed <= last; seed++ {
		r, err := Run(t.Context(), Options{Seed: seed, Disks: true})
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

// TestADaemonThatEndsGivesNoOnAnyMore: one that has not told the kernel yet leaves nothing
// under way, so the next one need not wait for it.
func TestADaemonThatEndsGivesNoOnAnyMore(t *testing.T) {
	defer seeded(1)()
	w := newWorld(Options{Seed: 1, Nodes: 3, Disks: true})
	w.form()
	h := w.hosts[2]
	h.daemon.unfence(func(error) { t.Error("the unfencing outlived its daemon") })
	h.restartDaemon(time.Second)
	w.run(2 * time.Second)
	reconfigure(w, Fault{With: 1}, nil, nil) // one more disk: everybody has to be let in anew
	w.run(time.Second)
	w.settle(Settle)
	if w.violation != nil {
		t.Error(w.violation)
	}
}

// TestOneThatIsNotLetInStopsNobodyElse: n3 has lost its way to the disks and boots, and
// then n1 dies. What ran there starts on n2.
func TestOneThatIsNotLetInStopsNobodyElse(t *testing.T) {
	defer seeded(1)()
	w := newWorld(Options{Seed: 1, Nodes: 3, Disks: true, Faults: []Fault{}})
	w.form()
	w.inject(Fault{Kind: "barred", Node: 3, With: 1, For: time.Hour})
	w.inject(Fault{Kind: "crash", Node: 3, With: 1, For: 5 * time.Second})
	w.run(30 * time.Second)
	w.inject(Fault{Kind: "crash", Node: 1, With: 2, For: time.Hour})
	w.run(30 * time.Second)
	if w.violation != nil {
		t.Fatal(w.violation)
	}
	for _, rsc := range single {
		if h := w.hosts[1]; h.agent.State(rsc) != fake.Started || !w.writes(h) {
			t.Errorf("%s does not run on %s", rsc, h.name)
		}
	}
}

// TestDiskMutants: the rules that see to it are needed.
func TestDiskMutants(t *testing.T) {
	for _, m := range []struct {
		rule   string // that is switched off
		seen   uint64
		faults []Fault // nil: a storm
		mutant mutant
	}{
		{"nothing of an \"on\" goes on when its end is told", 1, []Fault{
			{For: time.Second, Kind: "crash", Node: 1, With: 2},
			{At: 6 * time.Second, For: 20 * time.Second, Kind: "move", Node: 1, With: 2},
			{At: 9 * time.Second, For: 25 * time.Second, Kind: "freeze", Node: 1, With: 2},
		}, mutant{lateUnfence: true}},
		{"the device reads back what it has done", 5, nil, mutant{trustsDevice: true}},
	} {
		t.Run(m.rule, func(t *testing.T) {
			r := noticed(t, Options{Seed: m.seen, Disks: true, Faults: m.faults, mutant: m.mutant})
			t.Logf("seed %d notices: %v", r.Seed, r.Violation)
			if r.Violation.Promise != "I1" {
				t.Error("that is not what the rule is for")
			}
		})
	}
}
