package replicated

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/holdfast-ha/holdfast/internal/notify"
)

// Job brings a server up as a replica, whatever its data needs before.
type Job struct {
	done   chan struct{}
	long   chan struct{} // closed when it takes a while, as a copy does
	cancel context.CancelFunc
	err    error // when done

	mu    sync.Mutex
	what  string
	since time.Time
	slow  bool // what it does now may take hours
	told  sync.Once
}

// Jobs holds the job of one resource, of which there is one at a time.
type Jobs struct {
	mu  sync.Mutex
	job *Job
}

// Current is the job under way, or the last one; nil is none.
func (a *Jobs) Current() *Job {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.job
}

// Begin starts a job, or finds the one under way.
func (a *Jobs) Begin(log hclog.Logger, run func(context.Context, *Job) error) *Job {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.job != nil && !a.job.Ended() {
		return a.job
	}
	ctx, cancel := context.WithCancel(context.Background())
	j := &Job{done: make(chan struct{}), long: make(chan struct{}), cancel: cancel}
	j.Now(false, "the server is starting")
	a.job = j
	go func() {
		defer close(j.done)
		if j.err = run(ctx, j); j.err != nil && ctx.Err() == nil {
			log.Warn("the server is not up", "error", j.err)
		}
	}()
	return j
}

// Drop ends the job and waits for its end.
func (a *Jobs) Drop() {
	a.mu.Lock()
	j := a.job
	a.job = nil
	a.mu.Unlock()
	if j != nil {
		j.cancel()
		<-j.done
	}
}

// Done is closed when the job has ended.
func (j *Job) Done() <-chan struct{} { return j.done }

// Long is closed when the job takes so long that a start does not wait for it.
func (j *Job) Long() <-chan struct{} { return j.long }

// Err is why a job that has ended failed.
func (j *Job) Err() error { return j.err }

// Ended says whether the job has ended.
func (j *Job) Ended() bool {
	return notify.Closed(j.done)
}

// Doing says what the job does.
func (j *Job) Doing() string {
	j.mu.Lock()
	defer j.mu.Unlock()
	return fmt.Sprintf("%s, since %s", j.what, j.since.Format("15:04:05"))
}

// Await waits for the job's end, unless that may take hours.
func (j *Job) Await(ctx context.Context) error {
	for {
		j.mu.Lock()
		slow := j.slow
		j.mu.Unlock()
		if slow {
			return errors.New(j.Doing())
		}
		select {
		case <-j.done:
			return j.err
		case <-time.After(20 * time.Millisecond):
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// Now records what the job is doing. A long step lets the start return while the job goes on.
func (j *Job) Now(long bool, format string, args ...any) {
	j.mu.Lock()
	if what := fmt.Sprintf(format, args...); what != j.what {
		j.what, j.since = what, time.Now()
	}
	j.slow = long
	j.mu.Unlock()
	if long {
		j.Detach()
	}
}

// Detach lets the start return while the job goes on. [Job.Await] still waits, unless the step is a long one.
func (j *Job) Detach() { j.told.Do(func() { close(j.long) }) }
