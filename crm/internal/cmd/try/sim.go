package try

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/sim"
)

// Sim is "crm sim": the promises, put to the test.
func Sim(app *console.App) *cobra.Command {
	o, seeds, trace, jobs := sim.Options{}, uint64(0), false, 0
	cmd := &cobra.Command{
		Use:   "sim",
		Short: "Inject random faults into simulated clusters and check the guarantees",
		Long: `Inject random faults into simulated clusters and check the guarantees: no service
runs twice, no acknowledged change is lost, everything recovers automatically, and an
operator's mistake affects only the objects involved. The simulation runs the daemon's
real code; time, network, disks, machines and operators are simulated.

Runs are deterministic: the same seed gives the same run on every machine.
Nothing outside of this process is touched.`,
		Example: "  crm sim --seed 7 --trace\n  crm sim --seeds 1000 --start 5000 --nodes 3\n  crm sim --nodes 2 --witness\n  crm sim --generate --duration 20s",
		Args:    console.NoArguments,
		RunE: func(cmd *cobra.Command, _ []string) error {
			single := cmd.Flags().Changed("seed")
			switch {
			case single && cmd.Flags().Changed("seeds"), seeds == 0:
				return exit.Errorf(exit.Usage, "specify either --seed N for one run or --seeds N for many")
			case trace && !single:
				return exit.Errorf(exit.Usage, "--trace shows one run: select it with --seed N")
			case o.Nodes != 0 && (o.Nodes < 2 || o.Nodes > 7):
				return exit.Errorf(exit.Usage, "--nodes %d: a simulated cluster has 2 to 7 nodes", o.Nodes)
			case o.Watchdogs && o.Nodes == 2 && !o.Witness:
				return exit.Errorf(exit.Usage, "--watchdogs needs three nodes, or --witness: in a two-node cluster, the surviving node would also lose quorum")
			case o.Watchdogs && o.Disks:
				return exit.Errorf(exit.Usage, "specify either --watchdogs or --disks")
			case o.SBD && (o.Watchdogs || o.Disks):
				return exit.Errorf(exit.Usage, "--sbd cannot be combined with --watchdogs or --disks")
			case o.FailureTimeout != 0 && o.FailureTimeout < config.ShortestFailureTimeout:
				return exit.Errorf(exit.Usage, "--failure-timeout %v: the minimum is %v", o.FailureTimeout, config.ShortestFailureTimeout)
			case single:
				seeds = 1
			}
			if trace {
				o.Trace = app.Out
				if app.Output == console.JSON {
					o.Trace = app.Err
				}
			}
			return simulateSeeds(cmd.Context(), app, o, seeds, jobs)
		},
	}
	f := cmd.Flags()
	f.Uint64Var(&o.Seed, "seed", 1, "run this seed only")
	f.Uint64Var(&seeds, "seeds", 100, "run this many seeds")
	f.Uint64Var(&o.Seed, "start", 1, "begin with this seed")
	f.IntVar(&o.Nodes, "nodes", 0, "number of nodes in each cluster (default: 3 to 5, depending on the seed)")
	o.Duration = 2 * time.Minute
	f.Var((*console.Duration)(&o.Duration), "duration", "how long faults are injected in each run")
	f.Var((*console.Duration)(&o.FailureTimeout), "failure-timeout", "failure timeout of the clusters, at least 200ms; also injects brief daemon pauses and restarts (default: 3s)")
	f.IntVar(&jobs, "jobs", 0, "number of clusters to run in parallel (default: one per CPU)")
	f.BoolVar(&o.Witness, "witness", false, "add a witness, which only votes")
	f.BoolVar(&o.Watchdogs, "watchdogs", false, "simulate fencing by watchdog only")
	f.BoolVar(&o.SBD, "sbd", false, "simulate fencing through one to three SBD disks")
	f.BoolVar(&o.Disks, "disks", false, "simulate fencing by disk reservations only, which leaves fenced nodes running")
	f.BoolVar(&o.Clients, "clients", false, "also simulate clients of the key-value store (2 to 5 nodes, depending on the seed)")
	f.BoolVar(&o.Jobs, "with-jobs", false, "also simulate jobs of every kind (2 to 5 nodes, depending on the seed)")
	f.BoolVar(&o.Files, "with-files", false, "also simulate rollouts of working and faulty files and parameters (2 to 5 nodes, depending on the seed)")
	f.BoolVar(&o.Rolls, "with-rolls", false, "also simulate rolling commands and reboots (2 to 5 nodes, depending on the seed)")
	f.BoolVar(&o.Tickets, "with-tickets", false, "also simulate a ticket and outages of all nodes (2 to 5 nodes, depending on the seed)")
	f.BoolVar(&o.Generate, "generate", false, "let the seed choose the members, fencing, workloads and configuration, and issue random commands")
	f.BoolVar(&trace, "trace", false, "print every simulated event")
	return cmd
}

// simSummary is what "crm sim -o json" prints.
type simSummary struct {
	Start       uint64       `json:"start"`
	Seeds       uint64       `json:"seeds"` // that were run
	Failed      []sim.Result `json:"failed"`
	Stats       sim.Stats    `json:"stats"`
	Seconds     float64      `json:"seconds"`
	Interrupted bool         `json:"interrupted,omitempty"`
}

func simulateSeeds(ctx context.Context, a *console.App, o sim.Options, seeds uint64, jobs int) error {
	begun, told := time.Now(), time.Now()
	s := simSummary{Start: o.Seed, Failed: []sim.Result{}}
	tell := func(batch simSummary) {
		s.Seeds += batch.Seeds
		s.Stats.Add(batch.Stats)
		s.Failed = append(s.Failed, batch.Failed...)
		s.Interrupted = s.Interrupted || batch.Interrupted
		for _, r := range batch.Failed {
			a.Note("%s", simStory(r))
		}
		if time.Since(told) > 5*time.Second {
			told = time.Now()
			a.Note("%d of %d seeds, %d failed", s.Seeds, seeds, len(s.Failed))
		}
	}
	if jobs = cmp.Or(jobs, runtime.GOMAXPROCS(0)); jobs > 1 && seeds > simBatch {
		if err := spreadSeeds(ctx, o, seeds, jobs, tell); err != nil {
			return err
		}
	} else {
		runSeeds(ctx, a, o, seeds, tell)
	}
	slices.SortFunc(s.Failed, func(a, b sim.Result) int { return cmp.Compare(a.Seed, b.Seed) })
	s.Interrupted = s.Interrupted || s.Seeds < seeds
	s.Seconds = time.Since(begun).Seconds()
	if err := a.Show(s, func() string { return simText(s) }); err != nil {
		return err
	}
	switch {
	case len(s.Failed) > 0:
		return exit.Errorf(exit.Software, "%d of %d seeds violated a guarantee", len(s.Failed), s.Seeds)
	case s.Interrupted:
		return exit.Errorf(exit.Failure, "interrupted after %d of %d seeds", s.Seeds, seeds)
	}
	return nil
}

// runSeeds runs seeds in this process, and tells of each.
func runSeeds(ctx context.Context, a *console.App, o sim.Options, seeds uint64, tell func(simSummary)) {
	defer debug.SetGCPercent(debug.SetGCPercent(1600)) // a run's heap is small, and gone after a moment
	for range seeds {
		r, err := sim.Run(ctx, o)
		if err != nil {
			tell(simSummary{Interrupted: true})
			return
		}
		one := simSummary{Seeds: 1, Stats: r.Stats}
		if r.Violation != nil {
			a.Note("seed %d, %d nodes: %s\nminimizing the failing scenario", r.Seed, r.Nodes, r.Violation)
			if r, err = sim.Shrink(ctx, o, r); err != nil {
				a.Note("interrupted: the failing scenario may not be minimal")
			}
			one.Failed = append(one.Failed, r)
		}
		tell(one)
		o.Seed++
	}
}

// simStory tells a failed run as a list of what went wrong.
func simStory(r sim.Result) string {
	var b strings.Builder
	fmt.Fprintf(&b, "seed %d, %d nodes:\n", r.Seed, r.Nodes)
	for _, f := range r.Faults {
		fmt.Fprintf(&b, "  %s\n", f)
	}
	fmt.Fprintf(&b, "  -> %s", r.Violation)
	return b.String()
}

func simText(s simSummary) string {
	if s.Seeds == 1 { // the same on every machine, at any speed
		return fmt.Sprintf("seed %d: %d failed, %s of virtual time\n", s.Start, len(s.Failed), s.Stats.Virtual)
	}
	text := fmt.Sprintf("%d seeds, %d failed: %s of virtual time in %.1fs\n%d changes acknowledged, %d leaders, %d machines fenced, %d two-node takeovers, %d services moved\n",
		s.Seeds, len(s.Failed), s.Stats.Virtual.Round(time.Second), s.Seconds, s.Stats.Acked, s.Stats.Leaders, s.Stats.Fencings, s.Stats.Takeovers, s.Stats.Moves)
	if s.Stats.NodeSeconds > 0 {
		text += fmt.Sprintf("for %d%% of the simulated time, a node had a recent fault that would justify fencing it\n", 100*s.Stats.Excused/s.Stats.NodeSeconds)
	}
	if s.Stats.Calls > 0 {
		text += fmt.Sprintf("%d application requests answered, %d events watched, %d guarded locks taken\n", s.Stats.Calls, s.Stats.Watched, s.Stats.Locks)
	}
	if s.Stats.Attempts > 0 {
		text += fmt.Sprintf("%d job commands started\n", s.Stats.Attempts)
	}
	if s.Stats.Turns > 0 {
		text += fmt.Sprintf("%d rolling updates completed, %d commands and reboots started\n", s.Stats.Rolls, s.Stats.Turns)
	}
	if s.Stats.Releases > 0 {
		text += fmt.Sprintf("%d releases of the ticket, %d outages of all nodes\n", s.Stats.Releases, s.Stats.Outages)
	}
	if s.Stats.Rollouts > 0 {
		text += fmt.Sprintf("%d rollouts and rolling restarts, of which %d stopped early\n", s.Stats.Rollouts, s.Stats.StoppedRollouts)
	}
	return text
}

// simBatch is how many seeds a process runs before it reports: some seconds' work.
const simBatch = 50

// spreadSeeds runs seeds in several processes: a simulated cluster replaces its
// process's source of chance, so there is one at a time in each. tell hears of
// every batch.
func spreadSeeds(ctx context.Context, o sim.Options, seeds uint64, jobs int, tell func(simSummary)) error {
	self, err := os.Executable()
	if err != nil {
		return fmt.Errorf("cannot find the crm executable to start %d worker processes: %w", jobs, err)
	}
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	batches := make(chan sim.Options)
	var mu sync.Mutex // guards tell and err
	var workers sync.WaitGroup
	for range jobs {
		workers.Go(func() {
			for b := range batches {
				s, failed := simProcess(ctx, self, b, min(simBatch, o.Seed+seeds-b.Seed))
				mu.Lock()
				if failed != nil && err == nil {
					err = failed
					stop()
				}
				tell(s)
				mu.Unlock()
			}
		})
	}
	next := o
	for ; next.Seed < o.Seed+seeds && ctx.Err() == nil; next.Seed += simBatch {
		select {
		case batches <- next:
		case <-ctx.Done():
		}
	}
	close(batches)
	workers.Wait()
	return err
}

// simProcess runs one batch. What it says of failed seeds is in its summary.
func simProcess(ctx context.Context, self string, o sim.Options, seeds uint64) (simSummary, error) {
	var s simSummary
	var out, complaint bytes.Buffer
	cmd := exec.CommandContext(ctx, self, "sim", "--jobs=1", "-o", "json", "--start", strconv.FormatUint(o.Seed, 10),
		"--seeds", strconv.FormatUint(seeds, 10), "--nodes", strconv.Itoa(o.Nodes), "--duration", o.Duration.String(), "--watchdogs="+strconv.FormatBool(o.Watchdogs),
		"--witness="+strconv.FormatBool(o.Witness), "--disks="+strconv.FormatBool(o.Disks), "--clients="+strconv.FormatBool(o.Clients), "--with-jobs="+strconv.FormatBool(o.Jobs),
		"--sbd="+strconv.FormatBool(o.SBD), "--with-rolls="+strconv.FormatBool(o.Rolls), "--with-files="+strconv.FormatBool(o.Files),
		"--with-tickets="+strconv.FormatBool(o.Tickets), "--generate="+strconv.FormatBool(o.Generate), "--failure-timeout", o.FailureTimeout.String())
	cmd.Stdout, cmd.Stderr = &out, &complaint
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) } // it still says what it has done
	cmd.WaitDelay = 5 * time.Second
	failed := cmd.Run()
	if err := json.Unmarshal(out.Bytes(), &s); err != nil && ctx.Err() == nil {
		return s, fmt.Errorf("seeds starting at %d: %v: %s", o.Seed, failed, bytes.TrimSpace(complaint.Bytes()))
	}
	return s, nil
}
