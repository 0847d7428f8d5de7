package apitypes

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/internal/plain"
)

// Job is a job and how it stands. Its command is in the configuration only, since it may hold passwords.
type Job struct {
	Name        string    `json:"name"`
	Description string    `json:"description,omitempty"`
	Schedule    string    `json:"schedule,omitempty"`
	Timezone    string    `json:"timezone,omitempty"`
	After       []string  `json:"after,omitempty"`
	Removed     bool      `json:"removed,omitempty"` // from the configuration; its runs have not ended
	Paused      *JobPause `json:"paused,omitempty"`

	Next    time.Time `json:"next,omitzero"`     // firing; not in a status
	Waiting int       `json:"waiting"`           // runs that have not begun
	Active  int       `json:"active"`            // runs that have begun, and not ended
	Running []string  `json:"running,omitempty"` // the nodes of its attempts
	Lost    []string  `json:"lost,omitempty"`    // those of them that are lost, and not known to be off
	Stale   bool      `json:"stale,omitempty"`   // the node that answers has no majority, and tells what it last heard
	Last    *Run      `json:"last,omitempty"`    // the latest run that has ended and was not skipped, without its attempts
	LastOK  time.Time `json:"last-ok,omitzero"`  // the end of the latest run that has succeeded
}

// JobPause says that a job's schedule and queue start nothing.
type JobPause struct {
	Until  time.Time `json:"until,omitzero"`
	Reason string    `json:"reason,omitempty"`
	By     string    `json:"by,omitempty"`
	Since  time.Time `json:"since,omitzero"`
}

// JobDetails are a job's latest runs, and why the open ones are where they are.
type JobDetails struct {
	Job
	Runs  []Run      `json:"runs"`           // the newest first
	More  int        `json:"more,omitempty"` // older runs that are left out
	Why   []string   `json:"why,omitempty"`
	Nodes []JobPlace `json:"nodes,omitempty"`
}

// JobPlace is what a node is to a job.
type JobPlace struct {
	Node   string `json:"node"`
	Score  int    `json:"score"`
	Closed string `json:"closed,omitempty"` // why no run starts there
}

// Run is one firing or request of a job.
type Run struct {
	Job   string `json:"job"`
	ID    uint64 `json:"id"`
	Cause string `json:"cause"`        // schedule, after, hand, submit
	By    string `json:"by,omitempty"` // who has asked, or the job that it follows

	// Due is its nominal time, or when it was asked for. Firings in a row that never began share a record:
	// then Firings counts them, from 1000 on only roughly, and Due is the last one.
	Due      time.Time `json:"due"`
	FirstDue time.Time `json:"first-due,omitzero"`
	Firings  int       `json:"firings,omitempty"`

	Key       string   `json:"key,omitempty"`       // only for who may operate the job
	Arguments []string `json:"arguments,omitempty"` // likewise

	State    string    `json:"state"` // waiting, running; then ok, failed, stopped, skipped, missed
	Why      string    `json:"why,omitempty"`
	Node     string    `json:"node,omitempty"` // of the attempt that decides
	ExitCode int       `json:"exit-code"`      // of that attempt
	Began    time.Time `json:"began,omitzero"`
	Ended    time.Time `json:"ended,omitzero"`
	Parts    int       `json:"parts,omitempty"` // shards or nodes, if several
	Attempts []Attempt `json:"attempts,omitempty"`

	Repeated bool `json:"repeated,omitempty"` // of an answer: an earlier request with the same key has made it
}

// Attempt is one start of a job's command.
type Attempt struct {
	Token    uint64    `json:"token"`
	Shard    int       `json:"shard"`
	Number   int       `json:"number"`
	Node     string    `json:"node"`
	State    string    `json:"state"` // running; then ok, failed, lost, interrupted, unstartable
	Why      string    `json:"why,omitempty"`
	ExitCode int       `json:"exit-code"`
	Began    time.Time `json:"began"`
	TookMS   int64     `json:"took-ms"`
	Output   int64     `json:"output-bytes"`
}

// RunRequest asks for a run.
type RunRequest struct {
	Arguments []string `json:"arguments,omitempty"`
	Key       string   `json:"key,omitempty"`  // as the header Idempotency-Key
	Now       bool     `json:"now,omitempty"`  // before the queue and in spite of a pause; a busy job refuses that
	Node      string   `json:"node,omitempty"` // with Now: only there
}

// JobRequest is the body of the verbs of a job. Each field names the verb that takes it.
type JobRequest struct {
	Run    uint64    `json:"run,omitempty"`    // stop; 0 is all
	Until  time.Time `json:"until,omitzero"`   // pause
	Reason string    `json:"reason,omitempty"` // pause
}

// RunOutput is a part of what an attempt has printed.
type RunOutput struct {
	Data   []byte `json:"data"`
	Offset int64  `json:"offset"`         // of Data; greater than the one asked for if output was dropped
	Ended  bool   `json:"ended"`          // the attempt had ended before Data was read
	Tail   string `json:"tail,omitempty"` // why Data is only the end that the run's record has
}

// Clock is the time on a node.
type Clock struct {
	Now time.Time `json:"now"`
}

// jobs has no metrics in a cluster without jobs.
func (m *exposition) jobs(all []Job) {
	if len(all) == 0 {
		return
	}
	each := func(name, help string, value func(Job) float64) {
		add := m.family(name, help)
		for _, j := range all {
			add(value(j), "name", j.Name) // Prometheus has the label job for itself
		}
	}
	each("job_running", "Number of running attempts of a job.", func(j Job) float64 { return float64(len(j.Running)) })
	each("job_waiting", "Number of queued runs of a job.", func(j Job) float64 { return float64(j.Waiting) })
	each("job_paused", "Whether a job is paused.", func(j Job) float64 { return truth(j.Paused != nil) })
	each("job_failed", "Whether the latest run of a job has failed or was missed.", func(j Job) float64 {
		return truth(j.Last != nil && (j.Last.State == "failed" || j.Last.State == "missed"))
	})
	each("job_last_success_timestamp_seconds", "Time of a job's last successful run; 0 if there is none.", func(j Job) float64 { return max(seconds(j.LastOK), 0) })
	each("job_last_duration_seconds", "How long the latest run of a job took.", func(j Job) float64 {
		if j.Last == nil {
			return 0
		}
		return j.Last.Took(j.Last.Ended).Seconds()
	})
}

// Over says whether the run has ended.
func (r *Run) Over() bool { return r.State != "waiting" && r.State != "running" }

// Took is the time from the run's first attempt to its end, or to now.
func (r *Run) Took(now time.Time) time.Duration {
	if r.Began.IsZero() {
		return 0
	}
	return max(cmp.Or(r.Ended, now).Sub(r.Began), 0)
}

// When says what causes a job's runs.
func (j *Job) When() string {
	var causes []string
	if j.Schedule != "" {
		causes = append(causes, j.Schedule+" "+j.Timezone)
	}
	if len(j.After) > 0 {
		causes = append(causes, "after "+strings.Join(j.After, ", "))
	}
	return cmp.Or(strings.Join(causes, "; "), "on request")
}

// Now says what a job is doing, or is "".
func (j *Job) Now() string {
	var facts []string
	if j.Removed {
		facts = append(facts, "removed")
	}
	if j.Paused != nil {
		facts = append(facts, "paused")
	}
	if len(j.Lost) > 0 {
		facts = append(facts, "awaits the fencing of "+plain.Few(slices.Compact(slices.Sorted(slices.Values(j.Lost))), 3))
	} else if len(j.Running) > 0 {
		facts = append(facts, "runs on "+plain.Few(slices.Compact(slices.Sorted(slices.Values(j.Running))), 3))
	} else if j.Active > 0 {
		facts = append(facts, "to be tried again")
	}
	if j.Waiting > 0 {
		facts = append(facts, strconv.Itoa(j.Waiting)+" waiting")
	}
	return strings.Join(facts, ", ")
}
