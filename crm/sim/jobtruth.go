package sim

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/jobs/jobstate"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
)

// jobTruth is what has really happened to jobs.
type jobTruth struct {
	armed     map[string]int64  // by job, the time from which its schedule counts
	succeeded map[uint64]bool   // by token, for each command that was started
	keys      map[string]uint64 // the run that a key was answered with
	named     map[uint64]bool   // by token, the attempts that a plan has said it would stop
	faulted   bool              // a fault has occurred, as opposed to a planned change
	over      bool              // nobody asks for runs any more
}

func newJobTruth() jobTruth {
	return jobTruth{armed: map[string]int64{}, succeeded: map[uint64]bool{}, keys: map[string]uint64{}, named: map[uint64]bool{}}
}

// launched is I30: an attempt starts once, no other one of its part runs, and its job is within its limit.
func (w *world) launched(at *host, p *attempt) {
	if _, again := w.jobTruth.succeeded[p.Token]; again {
		w.violate("I30", "%s starts attempt %d of run %d of %s a second time", at.name, p.Number, p.Run.ID, p.Job.Name)
	}
	w.jobTruth.succeeded[p.Token] = false
	w.stats.Attempts++
	w.checkDependencies(at)
	if p.Job.OnLost == "start" || !w.writes(at) {
		return
	}
	runs := map[uint64]bool{p.Run.ID: true}
	for _, h := range w.hosts {
		for _, token := range mapkeys.Sorted(h.processes) {
			other := h.processes[token]
			if other == p || other.end != nil || other.Job.Name != p.Job.Name || !w.writes(h) {
				continue
			}
			if runs[other.Run.ID] = true; other.Run.ID == p.Run.ID && other.Part == p.Part || len(runs) > p.Job.AtOnce() {
				w.violate("I30", "%s starts run %d of %s while run %d is still active on %s", at.name, p.Run.ID, p.Job.Name, other.Run.ID, h.name)
			}
		}
	}
}

// applied looks at the jobs that an entry has changed.
func (t *jobTruth) applied(w *world, before, after *state.State) {
	for _, name := range mapkeys.Sorted(after.Jobs.Jobs) {
		j := after.Jobs.Jobs[name]
		if j == before.Jobs.Jobs[name] {
			continue
		}
		t.checkFirings(w, j)
		for _, r := range j.Records {
			if r.Index == after.Index && r.Result == jobstate.OK && slices.ContainsFunc(r.Parts, func(p jobstate.Part) bool { return !t.succeeded[p.Latest().Token] }) {
				w.violate("I31", "run %d of %s is recorded as ok, although one of its commands did not succeed", r.ID, name)
			}
		}
	}
}

// checkFirings is I29: each nominal time since the job was armed has exactly one run. After a resume for a
// clock that has gone back, the count begins anew.
func (t *jobTruth) checkFirings(w *world, j *jobstate.Job) {
	if j.Fired == 0 {
		delete(t.armed, j.Name)
		return
	}
	every, _ := time.ParseDuration(strings.TrimPrefix(j.Schedule, "@every "))
	period := int64(every.Seconds())
	if _, known := t.armed[j.Name]; !known {
		t.armed[j.Name], t.armed[j.Name+" runs"] = j.Fired/period*period, int64(j.Runs)
	}
	next := t.armed[j.Name] + period
	for _, r := range slices.SortedFunc(j.All, func(a, b *jobstate.Run) int { return cmp.Compare(a.ID, b.ID) }) {
		if r.Cause != jobstate.Scheduled || int64(max(r.ID, r.Through)) <= t.armed[j.Name+" runs"] {
			continue
		}
		if whole := int64(r.ID) > t.armed[j.Name+" runs"]; whole && (r.First != next || r.Count < jobstate.MaxCount && r.Last != r.First+period*int64(r.Count-1)) {
			w.violate("I29", "run %d of job %s accounts for %d scheduled start times (%d to %d), but should account for all start times since %d", r.ID, j.Name, r.Count, r.First, r.Last, next)
		}
		next = r.Last + period
	}
	if j.Fired >= next {
		w.violate("I29", "the schedule of %s has advanced to time %d, but no run is recorded for time %d", j.Name, j.Fired, next)
	}
}

// answered is a part of I31: a key has one run.
func (t *jobTruth) answered(w *world, c state.Command, r reply) {
	if c.AskRun == nil || c.AskRun.Key == "" || r.failure() != nil {
		return
	}
	if first, known := t.keys[c.AskRun.Key]; known && first != r.out.Run {
		w.violate("I31", "the request %s created two runs, %d and %d", c.AskRun.Key, first, r.out.Run)
	}
	t.keys[c.AskRun.Key] = r.out.Run
}

// settleJobs is the rest of I31: in a healthy cluster, every run so far ends with a record.
func (w *world) settleJobs() {
	if !w.opts.Jobs || w.violation != nil {
		return
	}
	last, open := map[string]uint64{}, ""
	for _, j := range w.jobs() {
		last[j.Name] = w.truth.state.Jobs.Jobs[j.Name].Runs
	}
	for end := w.now.Add(2 * Settle); w.violation == nil; w.run(time.Second) {
		open = ""
		for _, name := range mapkeys.Sorted(last) {
			if _, paused := w.truth.state.Settings.Jobs[name]; paused {
				w.insist("pause "+name, state.Command{SetJob: &state.SetJob{Job: name}})
			}
			j := w.truth.state.Jobs.Jobs[name]
			if slices.ContainsFunc(slices.Concat(j.Active, j.Waiting), func(r *jobstate.Run) bool { return r.ID <= last[name] }) {
				open = name
			}
		}
		if open == "" {
			break
		} else if !w.now.Before(end) {
			w.violate("I31", "a run of %s has not finished %v after the cluster recovered", open, 2*Settle)
		}
	}
	for _, key := range mapkeys.Sorted(w.jobTruth.keys) {
		if r := w.truth.state.Jobs.Jobs["queue"].Run(w.jobTruth.keys[key]); w.violation == nil && (r == nil || r.Key != key) {
			w.violate("I31", "the run request %s was accepted, but no run is recorded", key)
		}
	}
}
