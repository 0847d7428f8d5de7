package fenceloop

import (
	"errors"
	"slices"
	"time"
)

// request starts r and calls then when it has ended. It can not be cancelled.
func (l *Loop) request(r Request, then func(Done)) ID {
	l.lastID++
	l.pending[l.lastID] = then
	l.emit(Start{l.lastID, r})
	return l.lastID
}

func (l *Loop) finish(d Done) {
	then := l.pending[d.ID]
	delete(l.pending, d.ID)
	then(d)
}

func (l *Loop) sleep(d time.Duration, then func()) {
	l.request(Sleep{d}, func(Done) { then() })
}

var errCancelled = errors.New("the operation is no longer needed")

// job is a sequence of requests that can be cancelled.
type job struct {
	cancelled bool
	latest    ID
}

// requestFor starts r as part of a job: cancelling the job cancels the request.
func (l *Loop) requestFor(j *job, r Request, then func(Done)) ID {
	j.latest = l.request(r, then)
	return j.latest
}

func (l *Loop) cancel(j *job) {
	j.cancelled = true
	if l.pending[j.latest] != nil {
		l.emit(Cancel{j.latest})
	}
}

// wait is a condition that is checked in every step until it holds.
type wait struct {
	ready func() bool
	then  func()
}

// when calls then once, as soon as ready holds. That may be later in the current step.
func (l *Loop) when(ready func() bool, then func()) {
	l.waits = append(l.waits, wait{ready, then})
}

// whenOrAfter is when with a time limit.
func (l *Loop) whenOrAfter(ready func() bool, limit time.Duration, then func()) {
	expired := false
	if !ready() {
		l.sleep(limit, func() { expired = true })
	}
	l.when(func() bool { return expired || ready() }, then)
}

// resumeWaits always continues the oldest wait that is over, so locks are granted in the
// order in which they were asked for.
func (l *Loop) resumeWaits() {
	for {
		i := slices.IndexFunc(l.waits, func(w wait) bool { return w.ready() })
		if i < 0 {
			return
		}
		then := l.waits[i].then
		l.waits = slices.Delete(l.waits, i, i+1)
		then()
	}
}

// locks are the held locks of one kind, by node name.
type locks map[string]bool

func (held locks) unlock(node string) { delete(held, node) }

// lock calls then with a node's lock held.
func (l *Loop) lock(held locks, node string, then func()) {
	l.when(func() bool { return !held[node] }, func() {
		held[node] = true
		then()
	})
}
