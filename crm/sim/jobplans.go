package sim

import (
	"math/rand/v2"
	"time"

	"github.com/holdfast-ha/holdfast/agents/fake"
	"github.com/holdfast-ha/holdfast/crm/executor"
	"github.com/holdfast-ha/holdfast/crm/internal/change/preview"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
)

// plannedChanges are the kinds of [Fault] in which nothing fails.
var plannedChanges = []string{"standby", "move", "restart-web"}

// drawPlannedChanges draws a scenario without failures. The changes may overlap.
func drawPlannedChanges(rng *rand.Rand, nodes int, during time.Duration) []Fault {
	const span = 8 * time.Second
	changes := []Fault{}
	for at := time.Second; at+span < during; at += time.Duration(rng.Int64N(int64(2 * span))) {
		changes = append(changes, Fault{At: at, For: span, Kind: plannedChanges[rng.IntN(len(plannedChanges))], Node: 1 + rng.IntN(nodes), With: 1})
	}
	return changes
}

// checkDependencies is half of I40: without a fault, a job's command runs only while its resources do.
func (w *world) checkDependencies(h *host) {
	if w.jobTruth.faulted {
		return
	}
	for _, token := range mapkeys.Sorted(h.processes) {
		p := h.processes[token]
		for _, tie := range p.Job.With {
			if p.end == nil && h.agent.State(tie.Name) != fake.Started {
				w.violate("I40", "run %d of job %s is active on %s, where the required resource %s is not running", p.Run.ID, p.Job.Name, h.name, tie.Name)
			}
		}
	}
}

// checkJobOrders is the other half of I40: even after faults, an attempt is ordered only where the log shows its
// resources as running. It also checks I41: without a fault, the scheduler stops only the runs that a plan has named.
func (w *world) checkJobOrders(d *daemon, before, after *state.State, c *state.Command) {
	if !w.opts.Jobs || c == nil {
		return
	}
	if !w.jobTruth.faulted && (c.By == "operator" && c.AskRun == nil || c.StepRoll != nil) {
		w.notePlan(d, before, after)
	}
	if c.OrderRuns == nil {
		return
	}
	for _, run := range after.Jobs.On("") {
		for _, tie := range run.Job.With {
			if h := after.Nodes[run.Node].History[tie.Name]; run.Token > before.Jobs.Token && (h == nil || !executor.Running(tie.Name, h)) {
				w.violate("I40", "run %d of %s was assigned to %s, where %s is not running", run.Run.ID, run.Job.Name, run.Node, tie.Name)
			}
		}
		if run.Halt != "" && run.Run.Stop == "" && !w.jobTruth.faulted && !w.jobTruth.named[run.Token] {
			w.violate("I41", "run %d of job %s was stopped, although the change plan did not list that stop: %s", run.Run.ID, run.Job.Name, run.Halt)
		}
	}
}

// notePlan records the runs that the plan of a change names.
func (w *world) notePlan(d *daemon, from, to *state.State) {
	world := preview.World{Cluster: clusterOf(d.node.View()), Now: d.clock().Add(d.node.View().ClockOffset(d.clock()))}
	p, err := world.Between(from, to)
	if err != nil {
		w.violate("I41", "cannot compute a plan for the change: %v", err)
		return
	}
	if w.opts.mutant.plansOmitRestarts {
		p.First.Plan.Actions, p.After.Plan.Actions = nil, nil
	}
	for _, run := range p.AffectedRuns() {
		w.jobTruth.named[run.Token] = true
	}
}
