package scheduler

import (
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/jobs/jobstate"
	"github.com/holdfast-ha/holdfast/crm/state"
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

// Forfeits reports whether a run is given up because the cluster does not hold its job's ticket. Only this cluster
// knows of the runs that were requested here, so those wait instead.
func Forfeits(s *state.State, ticket string, r *jobstate.Run) bool {
	return ticket != "" && !s.Tickets[ticket].Held() && r.Cause != jobstate.Submitted && r.Cause != jobstate.ByHand
}

// forfeited says why a run does not wait for the job's ticket, or is "".
func (t *turn) forfeited(j *jobstate.Job, r *jobstate.Run) string {
	if !Forfeits(t.state, j.Ticket, r) {
		return ""
	}
	return t.withoutTicket(j, t.now)
}
