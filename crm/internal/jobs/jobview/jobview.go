// Package jobview builds the API's representation of scheduled jobs and their runs.
package jobview

import (
	"cmp"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/jobs/jobstate"
	"github.com/holdfast-ha/holdfast/crm/internal/jobs/scheduler"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
)

// List has all jobs by name, without their next firings.
func List(s *state.State, now time.Time) (out []apitypes.Job) {
	for _, name := range mapkeys.Sorted(s.Jobs.Jobs) {
		if j := s.Jobs.Jobs[name]; !j.Gone() {
			out = append(out, summary(s, j, now))
		}
	}
	return out
}

// Next is a job's next firing, or zero. Reading a schedule takes too long for each status.
func Next(j *jobstate.Job, now time.Time) time.Time {
	table, err := scheduler.ScheduleOf(j.Spec)
	if j.Removed || err != nil {
		return time.Time{}
	}
	if j.Fired > now.Unix() {
		return table.Next(j.LastFired())
	}
	return table.Next(now.In(table.Zone))
}

func summary(s *state.State, j *jobstate.Job, now time.Time) apitypes.Job {
	out := apitypes.Job{
		Name: j.Name, Description: j.Description, Schedule: j.Schedule, After: j.After, Removed: j.Removed,
		Waiting: len(j.Waiting), Active: len(j.Active), LastOK: lookup.Time(j.LastOK),
	}
	if j.Schedule != "" {
		out.Timezone = cmp.Or(j.Timezone, "UTC")
	}
	if p, paused := s.Paused(j.Name, now); paused {
		out.Paused = &apitypes.JobPause{Until: lookup.Time(1000 * p.Until), Reason: p.Reason, By: p.By, Since: lookup.Time(p.At)}
	}
	for _, r := range j.Active {
		for _, p := range r.Parts {
			if p.Running() {
				out.Running = append(out.Running, p.Latest().Node)
			}
		}
	}
	out.Lost = lists.Filter(out.Running, func(node string) bool { return s.Nodes[node] != nil && s.Nodes[node].Phase == state.PhaseLost })
	for _, r := range slices.Backward(j.Records) {
		if r.Result != jobstate.Skipped {
			out.Last = new(Run(j, r, now, false))
			out.Last.Attempts = nil
			break
		}
	}
	return out
}

// Run tells of a run. Its key and arguments are for those who may operate the job.
func Run(j *jobstate.Job, r *jobstate.Run, now time.Time, operates bool) apitypes.Run {
	deciding := r.Deciding()
	out := apitypes.Run{
		Job: j.Name, ID: r.ID, Cause: string(r.Cause), By: r.By, Due: lookup.Time(max(r.Due, 1000*r.Last)),
		State: string(r.Result), Why: cmp.Or(r.Why, r.Stop, r.Late), Node: deciding.Latest().Node, ExitCode: deciding.Latest().Code,
		Began: lookup.Time(r.Began()), Ended: lookup.Time(r.Ended),
	}
	if r.Result == "" {
		out.State = map[bool]string{true: "running", false: "waiting"}[r.Running()]
	} else {
		out.Why = r.Why
	}
	if r.Count > 1 {
		out.FirstDue, out.Firings = lookup.Time(1000*r.First), r.Count
	}
	if len(r.Parts) > 1 {
		out.Parts = len(r.Parts)
	}
	if operates {
		out.Key, out.Arguments = r.Key, r.Arguments
	}
	for shard, p := range r.Parts {
		for _, a := range p.Attempts {
			told := apitypes.Attempt{
				Token: a.Token, Shard: shard, Number: a.Number, Node: a.Node, State: string(a.Result), Why: a.Why, ExitCode: a.Code,
				Began: lookup.Time(a.Began), TookMS: a.TookMS, Output: a.Output,
			}
			if a.Result == "" {
				told.State, told.Why, told.TookMS = "running", a.Halt, max(now.UnixMilli()-a.Began, 0)
			}
			out.Attempts = append(out.Attempts, told)
		}
	}
	return out
}

// Details has up to limit runs: the active ones, the head of the queue, and the latest records.
func Details(s *state.State, j *jobstate.Job, now time.Time, limit int, operates bool) *apitypes.JobDetails {
	out := &apitypes.JobDetails{Job: summary(s, j, now), Runs: []apitypes.Run{}}
	out.Next = Next(j, now)
	records := min(len(j.Records), max(limit-len(j.Active)-len(j.Waiting), limit/2))
	runs := slices.Concat(j.Records[len(j.Records)-records:], j.Active)
	runs = append(runs, j.Waiting[:min(len(j.Waiting), max(limit-len(runs), 1))]...)
	slices.SortFunc(runs, func(a, b *jobstate.Run) int { return cmp.Compare(b.ID, a.ID) })
	for _, r := range runs {
		out.Runs = append(out.Runs, Run(j, r, now, operates))
	}
	out.More = len(j.Records) + len(j.Active) + len(j.Waiting) - len(runs)
	return out
}
