package scheduler

import (
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/jobs/jobstate"
	"github.com/holdfast-ha/holdfast/crm/internal/jobs/schedule"
)

// ScheduleOf reads a job's schedule. It fails only on a node that lacks the zone.
func ScheduleOf(job *jobstate.Spec) (*schedule.Schedule, error) {
	zone, err := schedule.Zone(job.Timezone)
	if err != nil {
		return nil, err
	}
	return schedule.Parse(job.Schedule, zone)
}

// timetable caches a job's schedule, and the firing that follows one.
type timetable struct {
	*schedule.Schedule // nil if it cannot be read
	after              int64
	next               time.Time
}

// fire orders the firing that is due, with those before it as missed.
func (t *turn) fire(j *jobstate.Job) {
	if j.Schedule == "" || j.Removed || t.state.Tickets[j.Ticket].Unconfirmed {
		return
	}
	table := t.tables[j.Spec]
	if table == nil {
		table = &timetable{}
		table.Schedule, _ = ScheduleOf(j.Spec) // the status says so
		t.tables[j.Spec] = table
	}
	if table.Schedule == nil {
		return
	}
	if j.Fired == 0 {
		_, offset := t.now.In(table.Zone).Zone()
		t.order(jobstate.Step{Do: jobstate.Arm, Job: j.Name, Nominal: t.now.Unix(), Offset: offset})
		return
	}
	if table.after != j.Fired {
		table.after, table.next = j.Fired, table.Next(j.LastFired())
	}
	if table.next.IsZero() || !t.reached(table.next) {
		return
	}
	latest := table.Latest(j.LastFired(), t.now)
	step := jobstate.Step{Do: jobstate.Fire, Job: j.Name, From: j.Fired, Nominal: latest.Unix()}
	if _, step.Offset = latest.Zone(); latest.After(table.next) {
		step.Missed = jobstate.Firings{First: table.next.Unix(), Last: table.Latest(j.LastFired(), latest.Add(-time.Second)).Unix()}
		for at := table.next; at.Before(latest) && step.Missed.Count < jobstate.MaxCount; at = table.Next(at) {
			step.Missed.Count++
		}
	}
	if _, paused := t.state.Paused(j.Name, latest); paused {
		step.Why = "the job was paused"
	} else if t.replacesInMaintenance(j) {
		step.Why = "a new run cannot replace the active run during maintenance"
	} else {
		step.Why = t.withoutTicket(j, latest)
	}
	t.order(step)
}

// replacesInMaintenance reports whether a firing would stop a run that maintenance protects.
func (t *turn) replacesInMaintenance(j *jobstate.Job) bool {
	return j.Overlap == "replace" && len(j.Active) >= j.AtOnce() &&
		slices.ContainsFunc(t.state.Jobs.On(""), func(run jobstate.Duty) bool { return run.Job == j && t.placer.Of(run).Maintenance })
}
