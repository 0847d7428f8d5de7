package jobstate

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"
)

// Request asks for a run.
type Request struct {
	Job       string   `json:"job"`
	Queue     bool     `json:"queue,omitempty"` // it waits its turn; otherwise a busy job refuses it
	Key       string   `json:"key,omitempty"`
	Arguments []string `json:"arguments,omitempty"`
	Node      string   `json:"node,omitempty"`
}

// Why a request is refused. The errors wrap these.
var (
	ErrNoSuch  = errors.New("there is no")
	ErrInvalid = errors.New("no run was created")
	ErrBusy    = errors.New("no run was created yet")
)

// Ask adds a run and returns its number. If a run has the request's key, it returns that one.
func (e *Edit) Ask(q Request, by string) (id uint64, repeated bool, err error) {
	j := e.book.Jobs[q.Job]
	if j == nil || j.Removed {
		return 0, false, fmt.Errorf("%w job %.80s", ErrNoSuch, q.Job)
	}
	if err := q.check(j); err != nil {
		return 0, false, fmt.Errorf("%w: %w", ErrInvalid, err)
	}
	for r := range j.All {
		if q.Key == "" {
			break
		} else if r.Key == q.Key && !slices.Equal(r.Arguments, q.Arguments) {
			return 0, false, fmt.Errorf("%w: run %d was submitted with the same key but different arguments; use a new key for each run", ErrInvalid, r.ID)
		} else if r.Key == q.Key {
			return r.ID, true, nil
		}
	}
	switch {
	case q.Queue && e.book.Waiting() >= MaxWaiting:
		return 0, false, fmt.Errorf("%w: the queue is full with %d runs; try again when some have finished", ErrBusy, MaxWaiting)
	case !q.Queue && len(j.Active) >= j.AtOnce():
		return 0, false, fmt.Errorf("%w: run %d has not finished; to queue another run, use 'crm job submit %s'", ErrBusy, j.Active[0].ID, j.Name)
	}
	j = e.job(q.Job)
	r := e.newRun(j, ByHand)
	r.By, r.Key, r.Arguments = by, q.Key, q.Arguments
	if q.Node != "" {
		r.Parts = []Part{{Node: q.Node}}
	}
	if q.Queue {
		r.Cause, j.Waiting = Submitted, append(slices.Clip(j.Waiting), r)
	} else {
		e.trigger(j, r)
	}
	return r.ID, false, nil
}

func (q *Request) check(j *Job) error {
	all := strings.Join(q.Arguments, " ")
	switch {
	case len(all) > MaxArguments:
		return fmt.Errorf("the arguments are %d bytes long, but the limit is %d bytes; put the data in a file or in the store, and pass its name instead", len(all), MaxArguments)
	case strings.ContainsRune(all, 0) || !utf8.ValidString(all):
		return errors.New("an argument must be text in UTF-8, without NUL")
	case len(q.Key) > MaxKey:
		return fmt.Errorf("a key can have at most %d bytes", MaxKey)
	case q.Node != "" && j.Shards > 0:
		return errors.New("a node cannot be specified for a job with shards")
	}
	return nil
}

func (e *Edit) newRun(j *Job, cause Cause) *Run {
	e.withdrawSuccess(j.Name)
	j.Runs++
	r := &Run{ID: j.Runs, Cause: cause, Due: e.now}
	if !j.EveryNode {
		r.Parts = make([]Part, max(j.Shards, 1))
	}
	e.own[r] = true
	return r
}

// trigger makes a run the next one, as far as the job's overlap allows. It replaces one that is still waiting.
func (e *Edit) trigger(j *Job, r *Run) {
	for _, old := range slices.Clone(j.Active) { // such a run would hold up all later ones
		if old.Cause != Submitted && r.Cause != ByHand && !old.Running() {
			e.giveUp(j, e.open(j, old.ID), Failed, "the next run was due before it could be tried again")
		}
	}
	busy := len(j.Active) >= j.AtOnce()
	if busy && (j.Overlap == "" || j.Overlap == "skip") {
		e.record(j, r, Skipped, fmt.Sprintf("run %d had not ended", j.Active[0].ID))
		return
	}
	if len(j.Waiting) > 0 && j.Waiting[0].Cause != Submitted {
		old := e.open(j, j.Waiting[0].ID)
		if busy || old.Cause != Scheduled || r.Cause != Scheduled {
			e.record(j, old, Skipped, "a later run took its place")
		} else {
			e.record(j, old, Missed, strings.TrimSuffix("it could not start before the next firing: "+old.Late, ": "))
		}
	}
	j.Waiting = slices.Concat([]*Run{r}, j.Waiting)
	for _, old := range slices.Clone(j.Active) {
		if busy && j.Overlap == "replace" && old.Cause != Submitted {
			e.stop(j, e.open(j, old.ID), fmt.Sprintf("run %d replaces it", r.ID))
		}
	}
}

// Stop ends a run for good, or with 0 all runs of a job. It returns how many there were.
func (e *Edit) Stop(job string, id uint64, why string) (stopped int, err error) {
	j := e.job(job)
	if j == nil {
		return 0, fmt.Errorf("%w job %.80s", ErrNoSuch, job)
	}
	if id != 0 && j.Run(id) == nil {
		return 0, fmt.Errorf("%w run %d of job %s", ErrNoSuch, id, job)
	}
	queue, kept := j.Waiting, []*Run(nil)
	for _, r := range queue { // not one by one through open, which copies the queue
		if id != 0 && r.ID != id {
			kept = append(kept, r)
			continue
		}
		own := *r
		stopped++
		e.note(j, &own, Stopped, why)
	}
	j.Waiting = kept
	for _, r := range slices.Clone(j.Active) {
		if id == 0 || r.ID == id {
			stopped++
			e.stop(j, e.open(j, r.ID), why)
		}
	}
	e.trim(j)
	return stopped, nil
}

func (e *Edit) stop(j *Job, r *Run, why string) {
	r.Stop = why
	for i := range r.Parts {
		if p := &r.Parts[i]; p.Running() {
			p.Attempts[len(p.Attempts)-1].Halt = why
		}
	}
	e.giveUp(j, r, Stopped, why)
}

// giveUp ends the parts that wait.
func (e *Edit) giveUp(j *Job, r *Run, result Result, why string) {
	for i := range r.Parts {
		r.Parts[i].giveUp(result, why)
	}
	e.conclude(j, r)
}

func (p *Part) giveUp(result Result, why string) {
	if last := p.Latest(); p.Waits() && result == Failed && last.Why != "" {
		p.Result, p.Why = result, last.Why+"; "+why
	} else if p.Waits() {
		p.Result, p.Why = result, why
	}
}

// conclude records a run whose parts have all ended. It has the worst of their results.
func (e *Edit) conclude(j *Job, r *Run) {
	if slices.ContainsFunc(r.Parts, func(p Part) bool { return p.Result == "" }) {
		return
	}
	for _, result := range []Result{Stopped, Failed, OK, Skipped} {
		if i := slices.IndexFunc(r.Parts, func(p Part) bool { return p.Result == result }); i >= 0 {
			e.record(j, r, result, r.Parts[i].Why)
			break
		}
	}
	if r.Result == OK {
		j.LastOK = e.now
		if j.Started == 0 || j.Started == r.ID {
			e.startFollowers(j.Name)
		}
	}
}
