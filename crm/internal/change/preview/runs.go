package preview

import (
	"cmp"

	"github.com/holdfast-ha/holdfast/crm/internal/jobs/jobstate"
	"github.com/holdfast-ha/holdfast/crm/internal/jobs/scheduler"
)

// AffectedRun is a running attempt of a job that a change stops, or limits in time.
type AffectedRun struct {
	jobstate.Duty
	StopReason string // "" if the run has time to finish on a node that is being drained
}

// AffectedRuns returns the runs that have to leave their nodes because of the change.
func (p *Preview) AffectedRuns() (out []AffectedRun) {
	before := scheduler.NewPlacer(p.From, p.Before, p.Now)
	first, last := scheduler.NewPlacer(p.To, p.First, p.Now), scheduler.NewPlacer(p.To, p.After, p.Now)
	for _, run := range p.To.Jobs.On("") {
		at := last.Of(run)
		why := cmp.Or(at.StopReason(run.Job.Spec), first.Of(run).StopReason(run.Job.Spec))
		if run.Halt == "" && (why != "" || at.Drains && !before.Of(run).Drains) {
			out = append(out, AffectedRun{run, why})
		}
	}
	return out
}

// LocksOn returns the names of the guarded locks whose holders run on a node.
func (w World) LocksOn(node string) []string {
	if w.Locks == nil {
		return nil
	}
	return w.Locks(node)
}
