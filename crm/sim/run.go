package sim

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crm/control"
	"github.com/holdfast-ha/holdfast/membership/core"
)

// Options say what to run. The zero value of all but Seed is fine.
type Options struct {
	Seed uint64
	// Nodes is how many members the cluster has; 0 lets the seed choose 3 to 5.
	Nodes int
	// Duration is how long faults occur; 0 is two minutes. Afterwards everything has to run again
	// within Settle.
	Duration time.Duration
	// Faults is what goes wrong; nil lets the seed choose.
	Faults []Fault
	// Witness adds a member that runs nothing.
	Witness bool
	// Watchdogs selects watchdog-only fencing instead of a power switch.
	Watchdogs bool
	// SBD selects fencing by messages on shared disks. The seed chooses one to three disks.
	SBD bool
	// Disks fence by persistent reservations: a node that is cut off runs on.
	Disks bool
	// Clients adds applications that use the store by etcd's and ZooKeeper's protocols. Then the seed chooses 2 to 5 nodes.
	Clients bool
	// Jobs adds jobs of every kind, an application that submits runs, and clocks that mostly agree. Then the seed chooses 2 to 5 nodes.
	Jobs bool
	// Rolls adds an operator who rolls commands and reboots, and a loss at some steps. Then the seed chooses 2 to 5 nodes.
	Rolls bool
	// Files adds a clone with managed files, and an operator who rolls out good and bad versions. Then the seed chooses 2 to 5 nodes.
	Files bool
	// Tickets adds a ticket, an operator who grants and revokes it, and outages of all nodes. Then the seed chooses 2 to 5 nodes.
	Tickets bool
	// Generate lets the seed choose the members, the fencing, the workloads and further blocks of the configuration.
	// It adds an operator who issues random commands.
	Generate bool
	// FailureTimeout, if set, replaces 3 s, and adds daemons that pause or restart for a moment, and nodes with little room.
	FailureTimeout time.Duration
	// Trace gets one line for all that happens.
	Trace io.Writer

	observer  bool // the last node never votes
	addresses bool // see addresses.go
	site      bool // a site block names the ticket
	mutant    mutant
}

// Settle is how long after the last fault everything must run again.
const Settle = 60 * time.Second

// timing is the default, but for snapshots, which come often: a run has a few
// hundred entries. In a calm run nobody tests the links, so half as many heartbeats do.
func timing(calm bool, timeout time.Duration) core.Config {
	c := core.DefaultConfig()
	c.FailureTimeout = cmp.Or(timeout, c.FailureTimeout)
	if calm && timeout == 0 {
		c.Heartbeat, c.Tick, c.ElectionTicks = 2*c.Heartbeat, 2*c.Tick, 3
	}
	c.SnapshotEntries, c.KeepEntries, c.SnapshotChunk = 60, 10, 4096
	return c
}

// control is the default. But a small cluster never fills a node's room for operations, so some runs have
// room for one: then decisions stand for further batches.
func (o Options) control(self string) control.Config {
	c := control.DefaultConfig(self)
	if o.FailureTimeout != 0 && o.Seed%4 == 0 {
		c.NodeLimit, c.SmallLimit, c.StandsFor = 1, 1, 200*time.Millisecond
	}
	return c
}

// faultless reports whether the steps of rolls are spared from faults, so that all stops can be compared with plans.
func (o Options) faultless() bool { return o.Files && o.Seed%4 == 0 && !o.Generate }

// members is the number of nodes, and the witness.
func (o Options) members() int {
	if o.Witness {
		return o.Nodes + 1
	}
	return o.Nodes
}

// Violation is a promise that was broken.
type Violation struct {
	Promise string        `json:"promise"` // its number in docs/dev/testing.md
	At      time.Duration `json:"at"`      // virtual time since the beginning
	Text    string        `json:"text"`
}

// String is one line.
func (v *Violation) String() string {
	return fmt.Sprintf("%s at %.3fs: %s", v.Promise, v.At.Seconds(), v.Text)
}

// Stats count what a run has seen.
type Stats struct {
	Virtual   time.Duration `json:"virtual"`   // time that passed in it
	Events    int           `json:"events"`    // things that happened
	Entries   int           `json:"entries"`   // of the log
	Acked     int           `json:"acked"`     // changes of clients that were acknowledged
	Leaders   int           `json:"leaders"`   // elections won
	Fencings  int           `json:"fencings"`  // running machines switched off
	Moves     int           `json:"moves"`     // resources started elsewhere than before
	Takeovers int           `json:"takeovers"` // by one of two voters

	NodeSeconds int `json:"node-seconds,omitempty"` // of all nodes while faults occurred
	Excused     int `json:"excused,omitempty"`      // those in which a fault would have justified a fencing

	Calls   int `json:"calls,omitempty"`   // reads and writes of applications that were answered
	Watched int `json:"watched,omitempty"` // events that a watch has had
	Locks   int `json:"locks,omitempty"`   // commands started under a guarded lock

	Attempts int `json:"attempts,omitempty"` // commands of jobs that were started

	Rolls int `json:"rolls,omitempty"` // that were done
	Turns int `json:"turns,omitempty"` // commands and reboots of rolls that were started

	Rollouts        int `json:"rollouts,omitempty"`         // rollouts and rolling restarts
	StoppedRollouts int `json:"stopped-rollouts,omitempty"` // those that failed or were aborted

	Releases int `json:"releases,omitempty"` // completed revocations and standbys of the ticket
	Outages  int `json:"outages,omitempty"`  // of all nodes, in runs with a ticket

	Refusals int `json:"refusals,omitempty"` // random commands that a safety rule has refused
}

// Add sums up runs.
func (s *Stats) Add(o Stats) {
	s.Virtual += o.Virtual
	s.Events += o.Events
	s.Entries += o.Entries
	s.Acked += o.Acked
	s.Leaders += o.Leaders
	s.Fencings += o.Fencings
	s.Moves += o.Moves
	s.Takeovers += o.Takeovers
	s.NodeSeconds += o.NodeSeconds
	s.Excused += o.Excused
	s.Calls += o.Calls
	s.Watched += o.Watched
	s.Locks += o.Locks
	s.Attempts += o.Attempts
	s.Rolls += o.Rolls
	s.Turns += o.Turns
	s.Rollouts += o.Rollouts
	s.StoppedRollouts += o.StoppedRollouts
	s.Releases += o.Releases
	s.Outages += o.Outages
	s.Refusals += o.Refusals
}

// Result is what came of a run.
type Result struct {
	Seed      uint64     `json:"seed"`
	Nodes     int        `json:"nodes"`
	Violation *Violation `json:"violation,omitempty"`
	Faults    []Fault    `json:"faults,omitempty"`
	Stats     Stats      `json:"stats"`
}

// Run runs one cluster from its founding until everything runs again after the
// last fault, or until a promise is broken. It ends early with ctx.
func Run(ctx context.Context, o Options) (Result, error) {
	defer seeded(o.Seed)()
	return newWorld(o).play(ctx)
}

func (w *world) play(ctx context.Context) (Result, error) {
	o := w.opts
	w.timing.AwaitFormerVoters = !o.mutant.trustsOwnDisk
	w.rolls.inject = func(f Fault) {
		w.rolls.disrupted = true
		w.inject(f)
	}
	w.form()
	w.tickets.moving = true
	faults := w.opts.Faults
	for _, f := range faults {
		w.after(f.At, func() { w.inject(f) })
	}
	w.after(0, w.client)
	w.after(0, w.watchStalls)
	w.after(0, w.watchServices)
	if o.Generate {
		w.operator.rehearsals, w.gather = rand.New(rand.NewPCG(o.Seed, 23)), time.Duration(count(o.Seed%4 == 1))*20*time.Millisecond
	}
	if o.addresses {
		w.after(0, w.watchAddress)
	}
	if o.Clients {
		w.after(0, w.superviseApplications)
	}
	if o.Jobs {
		w.after(0, w.askForRuns)
	}
	if o.Rolls {
		w.after(0, w.operateRolls)
	}
	if o.Files {
		w.after(0, w.operateFiles)
	}
	for end := w.now.Add(w.opts.Duration); w.now.Before(end) && w.violation == nil; {
		if err := ctx.Err(); err != nil {
			return Result{}, err
		}
		w.run(time.Second)
		w.countExcuses()
	}
	w.tickets.moving = false
	w.endRollLosses()
	w.heal()
	w.endApplications()
	w.jobTruth.over = true
	w.settleRolls()
	w.settle(Settle + w.power.extraTime())
	w.settleRollouts()
	w.settleJobs()
	w.checkHistories()
	w.stats.Virtual = w.elapsed()
	return Result{Seed: o.Seed, Nodes: w.opts.Nodes, Violation: w.violation, Faults: faults, Stats: w.stats}, nil
}

// storm draws random faults of machines, links and disks, and deliberate actions of operators.
func (o Options) storm() []Fault {
	faults := drawFaults(rand.New(rand.NewPCG(o.Seed, 3)), o.members(), o.Duration)
	if o.Disks { // a person would have to take the old machine's key off the disks
		return faults
	}
	return drawExchange(rand.New(rand.NewPCG(o.Seed, 4)), o.Nodes, o.Duration, faults)
}

// withEveryday adds everyday faults to others, or takes those alone.
func (o Options) withEveryday(faults []Fault) []Fault {
	return drawEveryday(rand.New(rand.NewPCG(o.Seed, 5)), o.Nodes, o.Duration, faults)
}

func newWorld(o Options) *world {
	rng, drawn := rand.New(rand.NewPCG(o.Seed, 1)), o.Faults == nil
	if o.Generate {
		o = o.generated()
	}
	if (o.Clients || o.Jobs || o.Rolls || o.Files || o.Tickets) && !o.Watchdogs {
		o.Nodes = cmp.Or(o.Nodes, 2+rng.IntN(4))
	}
	o.Nodes = cmp.Or(o.Nodes, 3+rng.IntN(3))
	o.Duration = cmp.Or(o.Duration, 2*time.Minute)
	if o.Faults == nil && (o.Rolls || o.Files) && o.Seed%2 == 0 { // in a storm few rolls get far
		o.Faults = []Fault{}
	} else if o.Faults == nil && o.Jobs && o.Seed%4 == 3 {
		o.Faults = drawPlannedChanges(rand.New(rand.NewPCG(o.Seed, 11)), o.Nodes, o.Duration)
	} else if o.Faults == nil {
		o.Faults = o.withEveryday(drawLate(rand.New(rand.NewPCG(o.Seed, 6)), o.members(), o.Duration, o.storm()))
		if o.FailureTimeout != 0 {
			o.Faults = drawHiccups(rand.New(rand.NewPCG(o.Seed, 8)), o.members(), o.Duration, o.Faults)
		} else if !o.Clients && !o.Jobs && !o.Rolls && !o.Files && !o.Tickets && !o.Generate {
			o.Faults = drawPair(rand.New(rand.NewPCG(o.Seed, 9)), o.Nodes, o.Duration, o.Faults)
		}
		if o.Tickets {
			o.Faults = drawOutage(rand.New(rand.NewPCG(o.Seed, 12)), o.Nodes, o.Duration, o.Faults)
		}
		o.Faults = append(o.Faults, drawDevice(o)...)
		if o.SBD {
			o.Faults = drawLostPaths(rand.New(rand.NewPCG(o.Seed, 10)), o.Duration, o.Faults)
		}
	}
	if drawn && o.Generate {
		o.Faults = drawCommands(rand.New(rand.NewPCG(o.Seed, 21)), o.Nodes, o.Duration, o.Faults)
	}
	begun := time.Unix(1_800_000_000, 0).UTC()
	calm := !o.Generate && !o.Rolls && !o.Files && !slices.ContainsFunc(o.Faults, func(f Fault) bool { return kinds[f.Kind].begin != nil })
	return &world{opts: o, power: newPower(o.Faults), rng: rng, probeRand: rand.New(rand.NewPCG(o.Seed, 7)), begun: begun, now: begun, net: newNetwork(), truth: newTruth(), apps: newApplications(), jobTruth: newJobTruth(), machine: newMachine(), trace: o.Trace, shared: newShared(), calm: calm, timing: timing(calm, o.FailureTimeout), file: configFile{disks: "/dev/x", proxy: newProxyConfig()}, rollouts: newRolloutTruth(), words: map[string]int{}, stuck: map[string]bool{}}
}

// Shrink looks for a shorter story in which the promise that r broke is broken
// too: it leaves faults out, many at once and then one by one. r is what Run made
// of o.
func Shrink(ctx context.Context, o Options, r Result) (Result, error) {
	o.Trace = nil
	for size := (len(r.Faults) + 1) / 2; size > 0; size /= 2 {
		for i := 0; i < len(r.Faults); {
			o.Faults = append(append([]Fault{}, r.Faults[:i]...), r.Faults[min(i+size, len(r.Faults)):]...)
			next, err := Run(ctx, o)
			if err != nil {
				return r, err
			}
			if next.Violation != nil && next.Violation.Promise == r.Violation.Promise {
				r = next
			} else {
				i += size
			}
		}
	}
	return r, nil
}
