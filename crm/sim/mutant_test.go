package sim

import (
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/fencing"
	"github.com/holdfast-ha/holdfast/policy"
)

// mutants are safety rules, each switched off, and from which seed on the search
// for a run that notices is short.
var mutants = []struct {
	rule   string // that is switched off
	seen   uint64 // first seed to try
	mutant mutant
}{
	{"only a device's word confirms a fencing", 5, mutant{entry: func(s *state.State, c *state.Command) *state.State {
		if e := c.FenceEnd; e != nil && e.Receipt == nil {
			e.Receipt = receipt(e.Target, e.Boot)
		}
		return s
	}}},
	{"a lost node is not off", 2, mutant{entry: func(s *state.State, c *state.Command) *state.State {
		if f := c.FenceBegin; f != nil && f.Requested == "" {
			c.FenceBegin = nil
			c.FenceConfirm = &state.FenceConfirm{Target: f.Target, Boot: f.Boot, Receipt: *receipt(f.Target, f.Boot)}
		}
		return s
	}}},
	{"what is acknowledged is on disk", 53, mutant{early: true}},
	{"term, vote and commit index are on disk", 1, mutant{dropsHardState: true}},
	{"a device's word is verified", 5, mutant{trustsDevice: true}},
}

// storyMutants are rules that matter only under certain faults, and the promise that each keeps.
var storyMutants = []struct {
	rule, promise string
	faults        []Fault
	mutant        mutant
}{
	{"a member without streams is lost", "I17", []Fault{{For: 30 * time.Second, Kind: "streams", Node: 1, With: 2}}, mutant{heartbeatsSuffice: true}},
	{"a lost node's instance counts as promoted until it is fenced", "I1", []Fault{
		{For: 20 * time.Second, Kind: "fence-sick", Node: 1, With: 2}, {For: 15 * time.Second, Kind: "freeze", Node: 1, With: 2},
	}, mutant{entry: func(s *state.State, c *state.Command) *state.State {
		if c.Lost == nil {
			return s
		}
		return state.Ended(s, c.Lost.Node, policy.Action{Resource: replica, HistoryID: replica, Task: policy.TaskStop}, true, s.Clock+time.Hour.Milliseconds())
	}}},
	{"a cold start waits for slower machines", "I18", []Fault{
		{For: 2 * time.Second, Kind: "blackout", Node: 1, With: 2}, {At: time.Second, For: 30 * time.Second, Kind: "crash", Node: 3, With: 1},
	}, mutant{entry: func(s *state.State, c *state.Command) *state.State {
		if c.Join != nil {
			c.Join.Cold = false
		}
		return s
	}}},
}

func receipt(target string, boot uint64) *fencing.Receipt {
	return &fencing.Receipt{Action: fencing.Off, Target: target, Boot: boot, Class: fencing.Power}
}

// A new leader that decides at once misses only what was acknowledged in the last
// milliseconds of the old one: so leaders die with their entries, again and again, and word of the commit may be lost.
func TestANewControllerKnowsWhatWasAcknowledged(t *testing.T) {
	o := Options{Seed: 7, Nodes: 3, mutant: mutant{skipsBarrier: true}, Faults: []Fault{{For: 110 * time.Second, Kind: "loss", Node: 1, With: 1}}}
	for at := time.Second; at < 110*time.Second; at += 3 * time.Second {
		o.Faults = append(o.Faults, Fault{At: at, For: time.Second, Kind: "crash-entry", Node: 1, With: 1})
	}
	r := noticed(t, o)
	t.Logf("seed %d notices: %v", r.Seed, r.Violation)
}

func TestMutants(t *testing.T) {
	for _, m := range mutants {
		t.Run(m.rule, func(t *testing.T) {
			r := noticed(t, Options{Seed: m.seen, mutant: m.mutant})
			t.Logf("seed %d notices: %v", r.Seed, r.Violation)
		})
	}
	for _, m := range storyMutants {
		t.Run(m.rule, func(t *testing.T) {
			o := Options{Seed: 1, Nodes: 3, Duration: 40 * time.Second, Faults: m.faults, mutant: m.mutant}
			r := noticed(t, o)
			if r.Violation.Promise != m.promise {
				t.Errorf("seed %d breaks %v, not %s", r.Seed, r.Violation, m.promise)
			}
			o.Seed, o.mutant = r.Seed, mutant{}
			if r, err := Run(t.Context(), o); err != nil || r.Violation != nil {
				t.Errorf("with the rule: %v, %v", r.Violation, err)
			}
		})
	}
}

// noticed runs seeds until one breaks a promise. Unless o says what goes wrong, that is a
// storm.
func noticed(t *testing.T, o Options) Result {
	t.Helper()
	const most = 40
	for first := o.Seed; o.Seed < first+most; o.Seed++ {
		next := o
		if o.Faults == nil {
			next.Faults = newWorld(o).opts.storm()
		}
		r, err := Run(t.Context(), next)
		if err != nil {
			t.Fatal(err)
		}
		if r.Violation != nil {
			return r
		}
	}
	t.Fatalf("%d seeds notice nothing", most)
	return Result{}
}

// A failing seed tells its story in few words.
func TestShrink(t *testing.T) {
	o := Options{Seed: 1, Duration: 40 * time.Second, mutant: mutants[1].mutant}
	long := noticed(t, o)
	o.Seed = long.Seed
	short, err := Shrink(t.Context(), o, long)
	if err != nil || short.Violation == nil || short.Violation.Promise != long.Violation.Promise {
		t.Fatalf("%v became %v, %v", long.Violation, short.Violation, err)
	}
	if len(short.Faults) >= len(long.Faults) {
		t.Errorf("%d faults are left of %d: %v", len(short.Faults), len(long.Faults), short.Faults)
	}
}

// A node is fenced by its disks while its daemon is down, and has no record of its resources afterwards.
func TestAFencedBootWithoutRecordsStopsItsResources(t *testing.T) {
	o := Options{Seed: 1, Nodes: 3, Disks: true, Duration: 25 * time.Second, mutant: mutant{probesNothing: true}, Faults: []Fault{
		{At: time.Second, For: 6 * time.Second, Kind: "cut", Node: 2, With: 1},
		{At: time.Second, For: 7 * time.Second, Kind: "run-emptied", Node: 2, With: 1},
	}}
	o.Seed, o.mutant = noticed(t, o).Seed, mutant{}
	if r, err := Run(t.Context(), o); err != nil || r.Violation != nil {
		t.Fatal(err, r.Violation)
	}
}

// TestOrdersFromBeforeKnowNothing: a node that had no majority is unmounting a disk when
// there is one again, and the leader orders to start what stands on it.
func TestOrdersFromBeforeKnowNothing(t *testing.T) {
	const s = time.Second
	o := Options{Seed: 1, Nodes: 3, Duration: 25 * s, mutant: mutant{runsStaleOrders: true}, Faults: []Fault{
		{At: 0, For: 6 * s, Kind: "slow-start", Node: 3, With: 1},
		{At: 0, For: 3 * s, Kind: "standby", Node: 2, With: 1},
		{At: s, For: 3 * s, Kind: "standby", Node: 1, With: 1},
		{At: 3 * s, For: 9 * s, Kind: "cut", Node: 1, With: 1},
		{At: 3 * s, For: 9 * s, Kind: "cut", Node: 2, With: 1},
		{At: 6500 * time.Millisecond, For: 10 * s, Kind: "slow-stop", Node: 3, With: 1},
	}}
	r := noticed(t, o)
	t.Logf("seed %d notices: %v", r.Seed, r.Violation)
	o.Seed, o.mutant = r.Seed, mutant{}
	if r, err := Run(t.Context(), o); err != nil || r.Violation != nil {
		t.Errorf("%v, %v", r.Violation, err)
	}
}
