package roller

import (
	"fmt"
	"slices"

	"github.com/holdfast-ha/holdfast/crm/internal/change/preview"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/roll"
	"github.com/holdfast-ha/holdfast/crm/internal/jobs/jobstate"
)

// whyWorking names a job run or a lock holder that a drained node waits for. The scheduler limits the wait for runs.
func (l *look) whyWorking(node string) string {
	if runs := l.st.Jobs.On(node); l.r.Drain && len(runs) > 0 {
		return "job " + runs[0].Job.Name + " still runs on " + node
	}
	if locks := l.LocksOn(node); l.r.Reboots() && len(locks) > 0 && l.Now.Sub(l.since) < jobstate.DrainWait {
		return "lock " + locks[0] + " is still held on " + node
	}
	return ""
}

// affectedWork describes what the drain of a node does to job runs and lock holders.
func affectedWork(p *preview.Preview, spec roll.Spec, node string) (out []string) {
	awaits := func(what string) string {
		return fmt.Sprintf("waits up to %.0f minutes for %s, then stops it", jobstate.DrainWait.Minutes(), what)
	}
	for _, run := range p.AffectedRuns() {
		if what := fmt.Sprintf("run %d of job %s", run.Run.ID, run.Job.Name); run.Job.OnDrain == "stop" {
			out = append(out, "stops "+what)
		} else {
			out = append(out, awaits(what))
		}
	}
	if spec.Reboots() {
		for _, name := range p.LocksOn(node) {
			out = append(out, awaits("the holder of lock "+name))
		}
	}
	return slices.Compact(out) // the shards of a run
}

// planRuns finds the job runs on a turn's node that need a resource which the turn stops.
func (j *judge) planRuns(t *ServiceTurn) {
	stopped := func(tie jobstate.Tie) bool {
		return tie.Score >= jobstate.Infinity && len(within(t.Stops, j.st.PrimitivesOf(tie.Name))) > 0
	}
	for _, run := range j.st.Jobs.On(t.Node) {
		switch name := fmt.Sprintf("run %d of job %s", run.Run.ID, run.Job.Name); {
		case !slices.ContainsFunc(run.Job.With, stopped):
		case run.Job.OnDrain == "stop":
			t.StoppedRuns = append(t.StoppedRuns, name)
		default:
			t.Runs = append(t.Runs, name)
		}
	}
}

// awaitsRuns reports whether a turn still waits for job runs. The wait does not count towards other time limits.
func (l *look) awaitsRuns(t ServiceTurn) bool {
	if l.runsUntil.IsZero() {
		l.runsUntil = l.Now.Add(jobstate.DrainWait)
	}
	waits := len(t.Runs) > 0 && l.Now.Before(l.runsUntil)
	if waits {
		l.since = l.Now
	}
	return waits
}
