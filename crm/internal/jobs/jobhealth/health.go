// Package jobhealth checks the health of jobs.
package jobhealth

import (
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/jobs/jobstate"
	"github.com/holdfast-ha/holdfast/crm/internal/jobs/scheduler"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/health/report"
	"github.com/holdfast-ha/holdfast/internal/plain"
)

// The codes of jobs.
const (
	JobFailed   finding.Code = "job-failed"
	JobLate     finding.Code = "job-late"
	JobOverruns finding.Code = "job-overruns"
	JobOnLost   finding.Code = "job-awaits-fencing"
	JobPaused   finding.Code = "job-paused"
	JobAhead    finding.Code = "job-fired-ahead"
	QueueFills  finding.Code = "job-queue-nearly-full"
	ClockSkewed finding.Code = "clock-skewed"
)

var Codes = []finding.Explanation{
	{Code: JobFailed, Meaning: "The latest run of a scheduled job, or of a job that is triggered by other jobs, has failed or was missed.", Remedy: "See 'crm job log', fix the cause, and rerun the job with 'crm job run'. The finding clears after the next successful run."},
	{Code: JobLate, Meaning: "A job run has been waiting for an available node for more than a minute.", Remedy: "'crm explain job:NAME' shows why each node cannot run the job."},
	{Code: JobOverruns, Meaning: "A job has been running for so long that three of its scheduled runs were skipped.", Remedy: "If the run hangs, stop it with 'crm job stop', and give the job a timeout."},
	{Code: JobOnLost, Meaning: "A job may still be running on a lost node. The job is restarted on another node only after the lost node is confirmed off.", Remedy: "Wait until the node has been fenced. If no device can fence the node, make sure that the machine is off, and only then run 'crm node confirm-off NODE'."},
	{Code: JobPaused, Meaning: "A job is paused: scheduled runs are skipped, and queued runs wait.", Remedy: "Run 'crm job resume NAME'."},
	{Code: JobAhead, Meaning: "The clocks were set back after a job's last scheduled run. A scheduled time never triggers twice, so the job waits until the clocks catch up.", Remedy: "If the clocks are now correct, run 'crm job resume NAME' to restart the schedule from the current time."},
	{Code: QueueFills, Meaning: "The queue for submitted runs is 90% full. When it is full, 'crm job submit' is refused.", Remedy: "Raise the job's limit and the job-limit option so that more runs execute in parallel, or cancel queued runs with 'crm job stop'."},
	{Code: ClockSkewed, Meaning: "A node's clock differs by more than five seconds from the cluster time, which is the median of all nodes' clocks. Jobs are scheduled using the cluster time.", Remedy: "Run a time service such as chrony on all nodes."},
}

// overrun is after how many skipped firings a run may be hanging.
const overrun = 3

// Check names up to three jobs for each kind of trouble, and counts the others.
func Check(b *report.Builder) {
	from := len(b.Found)
	for _, told := range b.Out.Jobs {
		job(b, b.State.Jobs.Jobs[told.Name], told)
	}
	all, first := slices.Clone(b.Found[from:]), map[finding.Code]int{}
	b.Found = b.Found[:from]
	for _, f := range all {
		if first[f.Code]++; first[f.Code] <= 3 {
			b.Found = append(b.Found, f)
		} else if first[f.Code] == 4 {
			b.Add(f.Code, f.Level, "the same applies to %s: see 'crm job list'", plain.Count(len(all.Of(f.Code))-3, "more job"))
		}
	}
	if n := b.State.Jobs.Waiting(); 10*n >= 9*jobstate.MaxWaiting {
		b.Warn(QueueFills, "%d runs are queued, and the limit is %d: see 'crm job list'", n, jobstate.MaxWaiting)
	}
	if skewed := b.State.Jobs.Skewed; len(skewed) > 0 && len(b.Out.Jobs) > 0 {
		b.Warn(ClockSkewed, "the clock of %s differs by over %v from the cluster time used to schedule jobs: synchronize it", plain.Few(skewed, 4), scheduler.MaxSkew)
	}
}

func job(b *report.Builder, j *jobstate.Job, told apitypes.Job) {
	explain := "crm explain job:" + j.Name
	if len(told.Lost) > 0 {
		b.Warn(JobOnLost, "job %s may still be running on %s, and is blocked until that node is back or confirmed off", j.Name, told.Lost[0]).On(told.Lost[0])
	}
	if p := told.Paused; p != nil {
		b.Add(JobPaused, finding.Note, "%s", strings.TrimSuffix("job "+j.Name+" is paused by "+p.By+": "+plain.Line(p.Reason, 80), ": ")).WithFix("crm job resume " + j.Name)
		return
	}
	if last := told.Last; last != nil && (j.Schedule != "" || len(j.After) > 0) && (last.State == string(jobstate.Failed) || last.State == string(jobstate.Missed)) {
		b.Warn(JobFailed, "job %s: run %d %s: %s", j.Name, last.ID, last.State, plain.Line(last.Why, 100)).WithSince(last.Ended)
	}
	for _, r := range slices.Concat(j.Active, j.Waiting[:min(len(j.Waiting), 1)]) {
		if r.Late != "" {
			b.Warn(JobLate, "job %s: run %d is late: %s", j.Name, r.ID, plain.Line(r.Late, 100)).WithSince(lookup.Time(r.Due)).WithFix(explain)
			break
		}
	}
	if n := len(j.Records); n > 0 && len(j.Active) > 0 && j.Records[n-1].Result == jobstate.Skipped && j.Records[n-1].Count >= overrun && j.Records[n-1].ID > j.Active[0].ID {
		b.Warn(JobOverruns, "job %s: run %d is still active, so %d scheduled runs were skipped", j.Name, j.Active[0].ID, j.Records[n-1].Count)
	}
	if j.Ahead(b.Now.UnixMilli()) && !slices.Contains(b.State.Jobs.Skewed, b.Out.Node) {
		b.Warn(JobAhead, "job %s was last triggered at %s, which is in the future, and will not run until then: 'crm job resume %[1]s' resets the schedule", j.Name, j.LastFired().UTC().Format("2006-01-02 15:04 MST"))
	}
}
