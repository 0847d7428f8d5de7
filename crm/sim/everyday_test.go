package sim

import (
	"slices"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// TestEachDeedAlone: a cluster in which nothing else is wrong bears each of them on every
// node, one after the other. Only what can not be stopped, or heard, costs a machine.
func TestEachDeedAlone(t *testing.T) {
	for _, name := range mapkeys.Sorted(everydayFaults) {
		t.Run(name, func(t *testing.T) {
			o := Options{Seed: 1, Nodes: 3, Duration: 90 * time.Second}
			whats := everydayFaults[name].whats
			for i := range 3 {
				f := Fault{At: time.Duration(i)*30*time.Second + time.Second, For: 20 * time.Second, Kind: name, Node: i + 1, With: 1}
				if len(whats) > 0 {
					f.What = whats[i%len(whats)]
				}
				o.Faults = append(o.Faults, f)
			}
			r, err := Run(t.Context(), o)
			if err != nil {
				t.Fatal(err)
			}
			if r.Violation != nil || r.Stats.Fencings > 0 && !slices.Contains([]string{"stuck", "flap", "lazy", "dark"}, name) {
				t.Errorf("%d machines were fenced: %v", r.Stats.Fencings, r.Violation)
			}
		})
	}
}

// TestEverydayMutants: without the rule, an ordinary day costs a machine.
func TestEverydayMutants(t *testing.T) {
	// A stop that is refused for its set-up spares the node too, and would hide that an earlier rule is off.
	noRefusals := func(s *state.State, c *state.Command) *state.State {
		if r := c.Result; r != nil && r.Record.RC != 0 && s.Pending[r.Op] != nil && s.Pending[r.Op].Action.Task == policy.TaskStop {
			r.Record.RC = 1
		}
		return s
	}
	for _, m := range []struct {
		rule          string // that is switched off
		promise       string
		everydayFault string
		what          string
		mutant        mutant
	}{
		{"a stop of what never ran is no failure", "I11", "typo", "", mutant{rawStopResult: true, entry: noRefusals}},
		{"what runs is stopped as it was started", "I7", "mistype", "", mutant{forgetsStarts: true}},
		{"a missing secret keeps nobody from a stop", "I11", "no-secret", "", mutant{alwaysNeedsSecrets: true, rawStopResult: true, entry: noRefusals}},
		{"a failed resource costs one machine", "I12", "stuck", "", mutant{entry: func(s *state.State, c *state.Command) *state.State {
			if c.FenceBegin != nil {
				c.FenceBegin.Causes = nil
			}
			return s
		}}},
		{"only a fence device that has answered protects", "I14", "bad-device", "", mutant{entry: func(s *state.State, c *state.Command) *state.State {
			if r := c.Result; r != nil && r.Resource == "power" && r.Record.RC == 6 {
				r.Record.RC = 0
			}
			return s
		}}},
		{"maintenance ends when somebody says so", "I15", "maintenance", "", mutant{entry: func(s *state.State, c *state.Command) *state.State {
			own := *s
			if c.SetConfig != nil {
				own.Settings.Cluster = state.ClusterSetting{}
			}
			return &own
		}}},
		{"what is removed stops as it ran", "I13", "delete", "service", mutant{entry: func(s *state.State, c *state.Command) *state.State {
			if c.SetConfig != nil {
				c.SetConfig.Remains = nil
			}
			return s
		}}},
	} {
		t.Run(m.rule, func(t *testing.T) {
			o := Options{Nodes: 3, Duration: 60 * time.Second, Faults: []Fault{{At: time.Second, For: 59 * time.Second, Kind: m.everydayFault, Node: 1, With: 1, What: m.what}}}
			well, err := Run(t.Context(), o)
			if err != nil || well.Violation != nil {
				t.Fatalf("with the rule: %v, %v", well.Violation, err)
			}
			o.mutant = m.mutant
			r := noticed(t, o)
			t.Logf("seed %d notices: %v", r.Seed, r.Violation)
			if r.Violation.Promise != m.promise {
				t.Errorf("that is not what the rule is for: want %s", m.promise)
			}
		})
	}
}

// TestARealFailedStopCostsItsMachine, and no other one, and what ran there goes on elsewhere.
func TestARealFailedStopCostsItsMachine(t *testing.T) {
	defer seeded(1)()
	w := newWorld(Options{Seed: 1, Nodes: 3, Faults: []Fault{}})
	w.form()
	was := w.on("disk")
	w.inject(Fault{Kind: "lazy", Node: 1, With: 1, For: time.Minute})
	w.run(15 * time.Second)
	if is := w.on("address"); w.violation != nil || w.stats.Fencings != 1 || was.boot != 2 || is == nil || is == was {
		t.Errorf("%d machines were fenced, %s is in boot %d: %v", w.stats.Fencings, was.name, was.boot, w.violation)
	}
	w.run(time.Minute)
	w.settle(Settle)
	if w.violation != nil || w.stats.Fencings != 1 {
		t.Errorf("later %d machines were fenced: %v", w.stats.Fencings, w.violation)
	}
}

// Where the stop succeeds though the disk is still in use, two machines write to it as soon
// as the service moves.
func TestAStopThatSaysOKHasToBeCertain(t *testing.T) {
	defer seeded(1)()
	w := newWorld(Options{Seed: 1, Nodes: 3, Faults: []Fault{}, mutant: mutant{stopsBusyDisk: true}})
	w.form()
	node := 1 + slices.Index(w.hosts, w.on("disk"))
	w.inject(Fault{Kind: "lazy", Node: 1, With: 1, For: time.Minute})
	w.inject(Fault{Kind: "standby", Node: node, With: 1, For: time.Minute})
	w.run(15 * time.Second)
	if w.violation == nil || w.violation.Promise != "I1" {
		t.Errorf("nobody notices that: %v", w.violation)
	}
}

// TestOnlyProofFreesWhatRanOn: n1 is updated and loses its power meanwhile. Its services
// wait, and start elsewhere when somebody has it fenced, which has to be possible though
// it had left.
func TestOnlyProofFreesWhatRanOn(t *testing.T) {
	for _, m := range []struct {
		rule   string
		frees  bool
		mutant mutant
	}{
		{"with all rules", true, mutant{}},
		{"who has left can not be fenced", false, mutant{entry: func(s *state.State, c *state.Command) *state.State {
			if c.FenceBegin != nil {
				c.FenceBegin.Left = false
			}
			return s
		}}},
	} {
		t.Run(m.rule, func(t *testing.T) {
			defer seeded(1)()
			w := newWorld(Options{Seed: 1, Nodes: 3, Faults: []Fault{}, mutant: m.mutant})
			w.form()
			h := w.on("quiet")
			w.inject(Fault{Kind: "dark", Node: 1 + slices.Index(w.hosts, h), With: 1, For: 40 * time.Second})
			w.run(9 * time.Second)
			if n := w.truth.state.Nodes[h.name]; n.Phase != state.PhaseDown || len(n.Kept) == 0 || w.on("quiet") != h {
				t.Fatalf("%s is %s and keeps %v", h.name, n.Phase, n.Kept)
			}
			w.run(10 * time.Second)
			if on := w.on("quiet"); on != nil {
				t.Fatalf("it runs on %s, and nobody knew that %s is off", on.name, h.name)
			}
			w.run(10 * time.Second)
			if runs := w.on("quiet") != nil; runs != m.frees || w.violation != nil {
				t.Fatalf("%s was to be fenced, and it runs: %v, %v", h.name, runs, w.violation)
			}
		})
	}
}

// TestARefusedProbeCostsNobodyElse: web runs where it is well, and a node boots that can do
// nothing with its parameters.
func TestARefusedProbeCostsNobodyElse(t *testing.T) {
	for _, m := range []struct {
		rule   string
		holds  bool
		mutant mutant
	}{{"with all rules", true, mutant{}}, {"the log is told what the probe says", false, mutant{rawProbeResult: true}}} {
		t.Run(m.rule, func(t *testing.T) {
			defer seeded(1)()
			w := newWorld(Options{Seed: 1, Nodes: 3, Faults: []Fault{}, mutant: m.mutant})
			w.form()
			other := 1 + (slices.Index(w.hosts, w.on("web"))+1)%3
			w.inject(Fault{Kind: "misfit", Node: other, With: 1, For: 3 * time.Minute})
			w.run(time.Minute)
			w.inject(Fault{Kind: "crash", Node: other, With: 1, For: 5 * time.Second})
			w.run(30 * time.Second)
			if holds := w.violation == nil; holds != m.holds || !holds && w.violation.Promise != "I10" {
				t.Errorf("web runs: %v, %v", w.on("web") != nil, w.violation)
			}
		})
	}
}

// TestWhatIsRemovedRunsNothing: a node that was updated and left its services running is not let go
// before it is known to be off. Without the rule they start elsewhere while they run there.
func TestWhatIsRemovedRunsNothing(t *testing.T) {
	o := Options{Nodes: 3, Duration: 60 * time.Second}
	for node := 1; node <= 3; node++ {
		o.Faults = append(o.Faults,
			Fault{At: time.Duration(18*node-17) * time.Second, For: 16 * time.Second, Kind: "update", Node: node, With: 1},
			Fault{At: time.Duration(18*node-14) * time.Second, For: 2 * time.Second, Kind: "exchange", Node: node, With: 1})
	}
	for o.Seed = 1; o.Seed <= 5; o.Seed++ {
		if well, err := Run(t.Context(), o); err != nil || well.Violation != nil {
			t.Fatalf("with the rule, seed %d: %v, %v", o.Seed, well.Violation, err)
		}
	}
	o.Seed = 1
	o.mutant = mutant{entry: func(s *state.State, c *state.Command) *state.State {
		if c.Forget != nil {
			c.Forget.Idle = false
		}
		return s
	}}
	if r := noticed(t, o); r.Violation.Promise != "I1" {
		t.Errorf("that is not what the rule is for: %v", r.Violation)
	}
}

// A second resource for what web is cannot be stopped when it is deleted, and one machine has been
// fenced for it already. That copy stays, and the log says so; it is no second copy of web.
func TestASecondResourceThatCannotBeStopped(t *testing.T) {
	defer seeded(1)()
	w := newWorld(Options{Seed: 1, Nodes: 3, Faults: []Fault{}})
	w.form()
	w.inject(Fault{Kind: "twin", Node: 1, With: 1, For: 20 * time.Second})
	w.run(time.Second)
	w.inject(Fault{Kind: "delete", What: "web", Node: 1, With: 1, For: 16 * time.Second})
	w.run(500 * time.Millisecond)
	w.stuck["web"] = true
	for _, h := range w.hosts {
		h.misbehave("web", agents.Stop, unstoppable)
	}
	w.run(20*time.Second + faultGrace)
	if w.violation != nil || !slices.ContainsFunc(w.hosts, w.truth.stuckTwin) {
		t.Errorf("%d machines were fenced, and no failed stop is known, or: %v", w.stats.Fencings, w.violation)
	}
}
