package sim

import (
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/internal/jobs/jobstate"
	"github.com/holdfast-ha/holdfast/crm/internal/jobs/scheduler"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
)

// jobs has one job of each kind, with Options.Jobs.
func (w *world) jobs() []jobstate.Spec {
	if !w.opts.Jobs {
		return nil
	}
	all := []jobstate.Spec{
		{Name: "backup", Schedule: "@every 20s", Retries: 1, RetryDelay: 2 * time.Second},
		{Name: "prune", After: []string{"backup"}, OnLost: "fail"},
		{Name: "dump", Schedule: "@every 15s", Overlap: "wait", With: []jobstate.Tie{{Name: "web", Score: jobstate.Infinity}}},
		{Name: "index", Schedule: "@every 30s", Overlap: "replace", Shards: 3, OnDrain: "stop"},
		{Name: "tidy", Schedule: "@every 40s", EveryNode: true, Missed: "skip", StartWithin: 5 * time.Second},
		{Name: "report", Schedule: "@every 25s", OnLost: "start"},
		{Name: "queue", Limit: 3, Retries: 2},
	}
	if w.opts.Tickets {
		all = append(all, jobstate.Spec{Name: ticketJob, Schedule: "@every 10s", Ticket: siteTicket})
	}
	return all
}

// attempt is the command of a job, with its file. It outlives the daemon, and not the boot.
type attempt struct {
	jobstate.Duty
	end    *jobstate.End // nil while it runs
	halted bool
}

// jobDriver is a daemon's scheduler and runner.
type jobDriver struct {
	plans      scheduler.Scheduler
	decision   *decide.Decision // of this node's controller, in the term that it leads
	agreed     scheduler.Clock
	compared   time.Time
	ordering   bool
	scheduling uint64 // the latest timer

	hasJoined bool
	reported  map[uint64]bool
}

// notifyJobs wakes the scheduler and the runner.
func (d *daemon) notifyJobs() {
	if w := d.h.w; w.opts.Jobs && !d.h.witness {
		if w.opts.mutant.runsBeforeJoin {
			d.runJobs()
		}
		d.after(w.between(0, 5*time.Millisecond), func() {
			d.runJobs()
			d.schedule()
		})
	}
}

// schedule proposes the orders that are due.
func (d *daemon) schedule() {
	w := d.h.w
	if !w.opts.Jobs || d.decision == nil || d.ordering {
		return
	}
	if d.clock().Sub(d.compared) > time.Minute {
		ahead := map[string]time.Duration{}
		for _, h := range w.nodes() {
			if n := d.state.Nodes[h.name]; h != d.h && h.daemon != nil && n != nil && n.Phase == state.PhaseMember {
				ahead[h.name] = h.clock().Sub(d.clock())
			}
		}
		d.compared, d.agreed = d.clock(), scheduler.Agree(d.h.name, d.clock(), ahead, time.UnixMilli(d.state.Jobs.Clock))
	}
	cmd, wake := d.plans.Plan(d.state, d.decision, d.clock(), d.agreed)
	d.scheduling++
	if timer := d.scheduling; cmd == nil && !wake.IsZero() {
		d.after(wake.Sub(d.clock()), func() {
			if timer == d.scheduling {
				d.schedule()
			}
		})
	} else if cmd != nil {
		cmd.By, cmd.Term, d.ordering = d.h.name, d.leading, true
		d.proposeStamped(*cmd, d.leading, func(r reply) {
			d.after(map[bool]time.Duration{true: 100 * time.Millisecond}[r.failure() != nil], func() {
				d.ordering = false
				d.schedule()
			})
		})
	}
}

// runJobs starts, ends and reports the commands of this node, as the runner does.
func (d *daemon) runJobs() {
	h := d.h
	if d.hasJoined = d.hasJoined || d.joined() || h.w.opts.mutant.runsBeforeJoin; !d.hasJoined || !h.w.opts.Jobs {
		return
	}
	duties := slices.DeleteFunc(d.state.Jobs.On(h.name), func(duty jobstate.Duty) bool { return duty.Boot != h.boot })
	if len(duties) > 0 {
		if !d.lease.Hold(d.state) {
			return // tickLease tries again
		}
		defer d.lease.Release()
	}
	for _, duty := range duties {
		if h.processes[duty.Token] == nil {
			h.launch(duty)
		}
		if p := h.processes[duty.Token]; duty.Halt != "" {
			h.halt(p, duty.Halt)
		}
	}
	for _, token := range mapkeys.Sorted(h.processes) {
		switch p, wanted := h.processes[token], slices.ContainsFunc(duties, func(duty jobstate.Duty) bool { return duty.Token == token }); {
		case !wanted && p.end != nil:
			delete(h.processes, token)
		case !wanted:
			h.halt(p, "the cluster has abandoned the run")
		case p.end != nil && !d.reported[token]:
			d.reported[token] = true
			d.insist(state.Command{By: h.name, RunEnded: &jobstate.Report{Node: h.name, Incarnation: d.inc, Token: token, End: *p.end}}, func(reply) {})
		}
	}
}

// launch starts a command, which takes up to 12 s and may fail.
func (h *host) launch(duty jobstate.Duty) {
	w, p := h.w, &attempt{Duty: duty}
	h.processes[duty.Token] = p
	if duty.Halt != "" || slices.Contains(h.daemon.state.UnusableTickets(), duty.Job.Ticket) {
		p.end = &jobstate.End{Result: jobstate.Interrupted, Why: duty.Halt}
		return
	}
	w.log(h.name, "starts run %d of %s, part %d, attempt %d", duty.Run.ID, duty.Job.Name, duty.Part, duty.Number)
	w.launched(h, p)
	took := w.between(0, 12*time.Second)
	if duty.Run.Cause == jobstate.Submitted && w.rng.IntN(4) > 0 {
		took /= 20
	}
	result := []jobstate.Result{jobstate.Failed, jobstate.Unstartable, jobstate.OK}[min(w.rng.IntN(12), 2)]
	w.after(took, func() {
		if !p.halted {
			h.finish(p, jobstate.End{Result: result, TookMS: took.Milliseconds()})
		}
	})
}

// halt ends a command, which may take its time.
func (h *host) halt(p *attempt, why string) {
	if !p.halted {
		p.halted = true
		h.w.after(h.w.between(0, 2*time.Second), func() { h.finish(p, jobstate.End{Result: jobstate.Interrupted, Why: why}) })
	}
}

func (h *host) haltAll(why string) {
	for _, token := range mapkeys.Sorted(h.processes) {
		h.halt(h.processes[token], why)
	}
}

func (h *host) finish(p *attempt, end jobstate.End) {
	if p.end != nil || h.processes[p.Token] != p {
		return
	}
	p.end = &end
	h.w.jobTruth.succeeded[p.Token] = end.Result == jobstate.OK
	if d := h.daemon; d != nil {
		d.run(d.runJobs)
	}
}

// askForRuns is an application that submits runs, each with a key and some of them twice, and an operator.
func (w *world) askForRuns() {
	if w.jobTruth.over {
		return
	}
	w.after(w.between(0, 3*time.Second), w.askForRuns)
	job := w.jobs()[w.rng.IntN(len(w.jobs()))].Name
	c := state.Command{AskRun: &jobstate.Request{Job: "queue", Queue: true, Key: fmt.Sprint("key-", w.rng.IntN(3)+int(w.elapsed().Seconds()))}}
	switch w.rng.IntN(20) {
	case 0:
		c = state.Command{AskRun: &jobstate.Request{Job: job}}
	case 1:
		c = state.Command{StopRuns: &state.StopRuns{Job: job}}
	case 2:
		c = state.Command{SetJob: &state.SetJob{Job: job, Pause: w.rng.IntN(2) == 0}}
	}
	if d := w.nodes()[w.rng.IntN(len(w.nodes()))].daemon; d != nil {
		c.By = "operator"
		d.run(func() { d.propose(c, 0, func(r reply) { w.jobTruth.answered(w, c, r) }) })
	}
}
