package state

import (
	"cmp"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/fleet/file"
	"github.com/holdfast-ha/holdfast/crm/internal/jobs/jobstate"
	"github.com/holdfast-ha/holdfast/crm/internal/jobs/schedule"
)

// JobPause keeps a job's schedule and queue from starting runs.
type JobPause struct {
	Until  int64  `json:"until,omitempty"` // Unix seconds; 0: until it is resumed
	Reason string `json:"reason,omitempty"`
	By     string `json:"by,omitempty"`
	At     int64  `json:"at,omitempty"`
}

// SetJob pauses or resumes a job.
type SetJob struct {
	Job    string `json:"job"`
	Pause  bool   `json:"pause,omitempty"`
	Until  int64  `json:"until,omitempty"`
	Reason string `json:"reason,omitempty"`
}

// StopRuns ends a run for good, or with 0 all runs of a job.
type StopRuns struct {
	Job string `json:"job"`
	Run uint64 `json:"run,omitempty"`
}

// Paused returns the pause of a job, if one is in force.
func (s *State) Paused(job string, now time.Time) (JobPause, bool) {
	p, ok := s.Settings.Jobs[job]
	return p, ok && (p.Until == 0 || now.Unix() < p.Until)
}

// OnlyRuns says whether a command changes nothing that a decision on resources looks at.
func (s *State) OnlyRuns(c *Command) bool {
	if c == nil || c.AskRun == nil && c.OrderRuns == nil && c.RunEnded == nil && c.RecordExec == nil {
		return false
	}
	for _, n := range s.Nodes {
		if n.Leaving { // it may go when its last run has ended
			return false
		}
	}
	// The controller may be delaying a resource's stop until this attempt has exited.
	return c.RunEnded == nil || !slices.ContainsFunc(s.Jobs.On(c.RunEnded.Node), func(d jobstate.Duty) bool {
		return d.Token == c.RunEnded.Token && d.Halt != "" && len(d.Job.With) > 0
	})
}

// WithoutRuns is the state for those who simulate decisions.
func (s *State) WithoutRuns() *State {
	own := *s
	own.Jobs = jobstate.Book{}
	return &own
}

func (t *transition) jobs() *jobstate.Edit {
	edit := t.s.Jobs.Edit(t.s.Index, t.c.At)
	edit.Legacy = t.c.Log < JobRulesFormat
	return edit
}

// JobRulesFormat is the log format from which renames are declared and a newer run withdraws a success.
const JobRulesFormat = 10

// needsJobRulesFormat reports whether a configuration's jobs need [JobRulesFormat].
func (c *SetConfig) needsJobRulesFormat() bool {
	return slices.ContainsFunc(c.Jobs, func(j jobstate.Spec) bool {
		return len(j.Locations) > 0 || j.Background != "" || j.RenamedFrom != "" || j.Ticket != "" || schedule.IsQuartz(j.Schedule) ||
			slices.ContainsFunc(c.Files, func(f file.Spec) bool { return slices.Contains(f.On, j.Name) })
	})
}

// configureJobs also ends the pauses of jobs that are gone, and keeps those of renamed ones.
func (t *transition) configureJobs(specs []jobstate.Spec) {
	pauses := clone(t.s.Settings.Jobs)
	for name, former := range t.jobs().Configure(specs) {
		if p, paused := pauses[former]; paused {
			pauses[name] = p
		}
	}
	t.s.Settings.Jobs = t.pausesOfKnownJobs(pauses)
}

func (t *transition) pausesOfKnownJobs(pauses map[string]JobPause) map[string]JobPause {
	pauses = maps.Clone(pauses)
	maps.DeleteFunc(pauses, func(name string, _ JobPause) bool { return t.s.Jobs.Jobs[name] == nil })
	if len(pauses) == 0 {
		return nil
	}
	return pauses
}

func sameJobs(c *SetConfig, is *State) bool {
	return sameJSON(slices.SortedFunc(slices.Values(c.Jobs), func(a, b jobstate.Spec) int { return strings.Compare(a.Name, b.Name) }), is.Jobs.Specs())
}

func jobRefusal(err error) *Refusal {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, jobstate.ErrNoSuch):
		return refuse(NoSuch, "%v", err)
	case errors.Is(err, jobstate.ErrBusy):
		return refuse(Conflict, "%v", err)
	}
	return refuse(Invalid, "%v", err)
}

// askRun audits only runs by hand: submitted ones would push all else out.
func (t *transition) askRun(q *jobstate.Request) *Refusal {
	if q.Node != "" && t.s.Nodes[q.Node] == nil {
		return refuse(NoSuch, "there is no node %.80s", q.Node)
	}
	id, repeated, err := t.jobs().Ask(*q, t.c.By)
	if t.out.Run, t.out.Repeated = id, repeated; err == nil && !repeated && !q.Queue {
		t.audit(AuditRecord{}, "job %s: run %d was started manually", q.Job, id)
	}
	return jobRefusal(err)
}

// orderRuns takes the scheduler's orders.
//
// Invariant: an attempt is ordered only for the present boot of a member, since the end of that boot ends it.
func (t *transition) orderRuns(o *jobstate.Orders) *Refusal {
	if max(t.s.Changed["config"], t.s.Changed["nodes"]) > o.Seen {
		return refuse(Stale, "outdated job placement: the configuration or the nodes have changed since log index %d", o.Seen)
	}
	edit := t.jobs()
	for _, step := range o.Steps {
		if j := t.s.Jobs.Jobs[step.Job]; !edit.Legacy && step.Do == jobstate.Start && j != nil && t.s.DependencyChanged(j.Spec, step.Node, o.Seen) {
			continue
		}
		if n := t.s.Nodes[step.Node]; step.Do != jobstate.Start || n != nil && n.Phase == PhaseMember && n.Boot == step.Boot {
			edit.Take(step)
		}
	}
	t.s.Jobs.Clock, t.s.Jobs.Skewed = t.c.At, o.Skewed
	return nil
}

// runEnded takes a node's report.
//
// Invariant: only its present daemon is believed. An earlier one may have said "it never started", and the next one have started it.
func (t *transition) runEnded(r *jobstate.Report) *Refusal {
	if n := t.s.Nodes[r.Node]; n == nil || n.Incarnation != r.Incarnation || !t.jobs().Report(*r) {
		return refuse(Stale, "attempt %d has already finished, or the daemon of node %s has restarted", r.Token, r.Node)
	}
	return nil
}

func (t *transition) stopRuns(c *StopRuns) *Refusal {
	stopped, err := t.jobs().Stop(c.Job, c.Run, cmp.Or(t.c.By, "somebody")+" has asked for that")
	if stopped > 0 {
		t.audit(AuditRecord{}, "job %s: runs stopped: %d", c.Job, stopped)
	}
	return jobRefusal(err)
}

func nothingToStop(c *StopRuns, x comparison) bool {
	j := x.before.Jobs.Jobs[c.Job]
	return j != nil && (len(j.Active)+len(j.Waiting) == 0 && c.Run == 0 || j.Run(c.Run) != nil && j.Run(c.Run).Result != "")
}

// setJob counts as a change of the configuration, so that no start that was decided before a pause follows it.
func (t *transition) setJob(c *SetJob) *Refusal {
	if t.s.Jobs.Jobs[c.Job] == nil {
		return refuse(NoSuch, "there is no job %.80s", c.Job)
	}
	pauses := clone(t.s.Settings.Jobs)
	if delete(pauses, c.Job); c.Pause {
		pauses[c.Job] = JobPause{Until: c.Until, Reason: c.Reason, By: t.c.By, At: t.c.At}
	} else {
		t.jobs().Rearm(c.Job)
	}
	t.s.Settings.Jobs = t.pausesOfKnownJobs(pauses)
	t.touch("config")
	t.audit(AuditRecord{}, "job %s: pause%s", c.Job, onOff(c.Pause))
	return nil
}

func sameJobPause(c *SetJob, x comparison) bool {
	j := x.before.Jobs.Jobs[c.Job]
	is, paused := x.before.Paused(c.Job, x.now)
	return j != nil && paused == c.Pause && (paused && is.Until == c.Until && is.Reason == c.Reason || !paused && !j.Ahead(x.now.UnixMilli()))
}
