package scheduler

import (
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/jobs/jobstate"
)

// requireTicket closes all nodes to a job whose ticket is not usable. Runs continue while it is only unconfirmed.
func (pl *Placer) requireTicket(job *jobstate.Spec, places []Place) {
	k := pl.state.Tickets[job.Ticket]
	if job.Ticket == "" || k.Usable() {
		return
	}
	for i := range places {
		p := &places[i]
		if p.Closed = "needs ticket " + job.Ticket + ", which is " + k.Condition(); !k.Held() {
			p.Wrong = p.Closed
		}
	}
}

// withoutTicket says why the run that was due at a time belongs to another site, or is "".
func (t *turn) withoutTicket(j *jobstate.Job, due time.Time) string {
	if k := t.state.Tickets[j.Ticket]; j.Ticket != "" && (!k.Held() || due.UnixMilli() < k.LastGranted) {
		return "this cluster did not hold ticket " + j.Ticket
	}
	return ""
}

// forfeited says why a run does not wait for the job's ticket, or is "". Only this cluster knows of the runs that
// were requested here, so those do wait.
func (t *turn) forfeited(j *jobstate.Job, r *jobstate.Run) string {
	if r.Cause == jobstate.Submitted || r.Cause == jobstate.ByHand || t.state.Tickets[j.Ticket].Held() {
		return ""
	}
	return t.withoutTicket(j, t.now)
}
