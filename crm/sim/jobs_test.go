package sim

import (
	"maps"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/jobs/jobstate"
	"github.com/holdfast-ha/holdfast/crm/state"
)

func TestJobsKeepTheirPromises(t *testing.T) {
	var sum Stats
	for seed := range uint64(12) {
		r, err := Run(t.Context(), Options{Seed: seed + 1, Jobs: true, Duration: 40 * time.Second})
		if err != nil || r.Violation != nil {
			t.Errorf("seed %d, %d nodes: %v, %v\n%v", r.Seed, r.Nodes, r.Violation, err, r.Faults)
		}
		sum.Add(r.Stats)
	}
	if sum.Attempts < 100 || sum.Fencings == 0 {
		t.Errorf("nothing was put to the test: %+v", sum)
	}
}

// endsAttempts is a mutant by which a command ends the attempts of the node that it names.
func endsAttempts(node func(*state.Command) string) mutant {
	return mutant{entry: func(s *state.State, c *state.Command) *state.State {
		own := *s
		if name := node(c); name != "" {
			own.Jobs.Edit(s.Index, c.At).EndBoot(name, "a mutant")
		}
		return &own
	}}
}

func TestMutantsOfJobs(t *testing.T) {
	const s = time.Second
	fault := func(kind string, d time.Duration) []Fault {
		return []Fault{{For: 30 * s, Kind: "fence-sick", Node: 1, With: 2}, {At: 22 * s, For: d, Kind: kind, Node: 2, With: 1}}
	}
	restarts := []Fault{{At: 15 * s, Kind: "restart-web", Node: 1, With: 1}, {At: 32 * s, Kind: "restart-web", Node: 1, With: 1}}
	for _, m := range []struct {
		rule, promise string
		faults        []Fault
		mutant        mutant
	}{
		{"the last firing is in the log, not in a leader's memory", "I29", []Fault{{At: 25 * s, For: 5 * s, Kind: "crash", Node: 1, With: 2}}, mutant{entry: forgetsLastFiring}},
		{"missed firings are recorded", "I29", []Fault{{At: 5 * s, For: 35 * s, Kind: "blackout", Node: 1, With: 2}}, mutant{entry: func(s *state.State, c *state.Command) *state.State {
			if c.OrderRuns != nil {
				for i := range c.OrderRuns.Steps {
					c.OrderRuns.Steps[i].Missed = jobstate.Firings{}
				}
			}
			return s
		}}},
		{"a run is tried again when its node is off, not when it is lost", "I30", fault("freeze", 8*s), endsAttempts(func(c *state.Command) string {
			if c.Lost == nil {
				return ""
			}
			return c.Lost.Node
		})},
		{"an attempt ends with its boot, not with its daemon", "I30", fault("restart", s), endsAttempts(func(c *state.Command) string {
			if c.Join == nil {
				return ""
			}
			return c.Join.Node
		})},
		{"nothing is started from a log that is being replayed", "I30", fault("restart", s), mutant{runsBeforeJoin: true}},
		{"a resource stops after the runs that depend on it", "I40", restarts, mutant{stopsUnderRuns: true}},
		{"a run starts where its resource runs", "I40", restarts, mutant{entry: startsOnFirstNode}},
		{"a plan names the runs that a restart stops", "I41", restarts, mutant{plansOmitRestarts: true}},
		{"a key has one run", "I31", []Fault{}, mutant{entry: func(s *state.State, c *state.Command) *state.State {
			if c.AskRun != nil {
				c.AskRun.Key = ""
			}
			return s
		}}},
	} {
		t.Run(m.rule, func(t *testing.T) {
			r := noticed(t, Options{Seed: 1, Nodes: 3, Jobs: true, Duration: 45 * s, Faults: m.faults, mutant: m.mutant})
			if t.Logf("seed %d notices: %v", r.Seed, r.Violation); r.Violation.Promise != m.promise {
				t.Errorf("it breaks %v, not %s", r.Violation, m.promise)
			}
		})
	}
}

// forgetsLastFiring takes back each job's last firing when a node is lost, as if only that node had known of it.
func forgetsLastFiring(s *state.State, c *state.Command) *state.State {
	if c.Lost == nil {
		return s
	}
	own := *s
	own.Jobs.Jobs = maps.Clone(s.Jobs.Jobs)
	for name, j := range own.Jobs.Jobs {
		if earlier := *j; j.Runs > 0 && j.Fired > 0 {
			earlier.Fired--
			own.Jobs.Jobs[name] = &earlier
		}
	}
	return &own
}

func startsOnFirstNode(s *state.State, c *state.Command) *state.State {
	if c.OrderRuns != nil {
		for i := range c.OrderRuns.Steps {
			c.OrderRuns.Steps[i].Node = "n1"
		}
	}
	return s
}
