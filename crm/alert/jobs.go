package alert

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/jobs/jobstate"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// The kinds of events of jobs. An alert selects all three with "jobs".
const (
	JobFailed Kind = "job-failed" // after its last attempt
	JobMissed Kind = "job-missed" // once for firings in a row
	JobLate   Kind = "job-late"
)

// OfJob says whether the event is about a run.
func (e Event) OfJob() bool { return e.Job != "" }

// jobs finds the runs that this entry has made failed, missed or late.
func jobs(before, after *state.State) (events []Event) {
	for name, j := range after.Jobs.Jobs {
		old := before.Jobs.Jobs[name]
		if old == j || old == nil {
			continue
		}
		for _, r := range slices.Backward(j.Records) {
			if r.Index != after.Index {
				break
			}
			if known := old.Run(r.ID); r.Result == jobstate.Failed || r.Result == jobstate.Missed && (known == nil || known.Result == "") {
				events = append(events, ended(name, r))
			}
		}
		for _, r := range slices.Concat(j.Active, j.Waiting[:min(len(j.Waiting), 1)]) {
			if r.Late == "" {
				continue
			}
			if known := old.Run(r.ID); known != nil && known.Late == "" {
				events = append(events, Event{Kind: JobLate, Job: name, Run: r.ID, Reason: r.Late, Text: fmt.Sprintf("job %s: run %d is late: %s", name, r.ID, r.Late)})
			}
		}
	}
	slices.SortFunc(events, func(a, b Event) int { return strings.Compare(a.Text, b.Text) })
	return events
}

func ended(job string, r *jobstate.Run) Event {
	e := Event{Kind: JobMissed, Job: job, Run: r.ID, Reason: r.Why, RC: 1, Status: policy.OpError}
	if r.Result == jobstate.Missed {
		e.Text = fmt.Sprintf("job %s missed its run at %s: %s", job, time.Unix(r.First, 0).UTC().Format("2006-01-02 15:04 MST"), r.Why)
		return e
	}
	deciding := r.Deciding()
	a, on := deciding.Latest(), ""
	if a.Node != "" {
		on = " on " + a.Node
	}
	e.Kind, e.Node, e.RC, e.Took, e.Output = JobFailed, a.Node, max(int64(a.Code), 1), time.Duration(a.TookMS)*time.Millisecond, a.Tail
	e.Text = fmt.Sprintf("job %s: run %d failed%s: %s", job, r.ID, on, r.Why)
	return e
}
