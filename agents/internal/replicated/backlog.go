package replicated

import (
	"context"
	"slices"
	"sync"
	"time"
)

// A replica confirms a commit when it has received it, and may apply it much later. Until then its rows are stale, and
// its promotion would wait. The servers' own lag figures compare the clocks of two machines, or mislead on an idle
// primary. So the watch records when it first saw each received position.

// A replica starts lagging at lagBegins and stops at lagEnds. The gap keeps its readers from moving at each fluctuation.
const (
	lagBegins = 10 * time.Second
	lagEnds   = 2 * time.Second
)

// Position is a place in a primary's log.
type Position[P any] interface {
	Covers(P) bool // whether this position includes the other one
}

// Backlog is what a replica has received and not applied. The zero value is none.
type Backlog[P Position[P]] struct {
	mu       sync.Mutex
	arrivals []arrival[P] // the oldest is first
	lags     bool
	waiters  []*waiter[P]
}

// waiter waits until a replica has caught up.
type waiter[P any] struct {
	goal *P // what the replica had received at the first look
	done chan struct{}
}

type arrival[P any] struct {
	at   P
	seen time.Time
}

// Note takes the replica's positions of this moment.
func (b *Backlog[P]) Note(received, applied P, now time.Time) {
	b.mu.Lock()
	defer b.mu.Unlock()
	defer b.release(received, applied, now)
	b.arrivals = slices.DeleteFunc(b.arrivals, func(a arrival[P]) bool { return applied.Covers(a.at) })
	switch n := len(b.arrivals); {
	case applied.Covers(received): // what else it had received was dropped
		b.arrivals, b.lags = nil, false
		return
	case n == 0 || now.Sub(b.arrivals[n-1].seen) >= time.Second && !b.arrivals[n-1].at.Covers(received):
		b.arrivals = append(b.arrivals, arrival[P]{received, now})
	}
	age := now.Sub(b.arrivals[0].seen)
	b.lags = age >= lagBegins || b.lags && age > lagEnds
}

// CatchUp waits until the replica has applied what it has received by now, and is within lagEnds of what came
// since. The age of the backlog alone would not do: a statement that has just arrived may take an hour.
// It is false if ctx ends while the replica is seen to be behind; of one that nobody watches nothing is known.
func (b *Backlog[P]) CatchUp(ctx context.Context) bool {
	w := b.await()
	select {
	case <-w.done:
	case <-ctx.Done():
	}
	return b.leave(w)
}

func (b *Backlog[P]) await() *waiter[P] {
	b.mu.Lock()
	defer b.mu.Unlock()
	w := &waiter[P]{done: make(chan struct{})}
	b.waiters = append(b.waiters, w)
	return w
}

// leave ends a wait, and reports whether the replica is not known to be behind.
func (b *Backlog[P]) leave(w *waiter[P]) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	i := slices.Index(b.waiters, w)
	if i < 0 {
		return true
	}
	b.waiters = slices.Delete(b.waiters, i, i+1)
	return w.goal == nil
}

// release ends the waits for which the replica is far enough. The caller holds the lock.
func (b *Backlog[P]) release(received, applied P, now time.Time) {
	b.waiters = slices.DeleteFunc(b.waiters, func(w *waiter[P]) bool {
		if w.goal == nil {
			w.goal = &received
		}
		if len(b.arrivals) > 0 && (!applied.Covers(*w.goal) || now.Sub(b.arrivals[0].seen) > lagEnds) {
			return false
		}
		close(w.done)
		return true
	})
}

// Excuse restarts the clock while a client's lock holds the replica up. The lock is reported separately, and the client
// may be a backup that uses the readers' address. A replica that already lags keeps lagging.
func (b *Backlog[P]) Excuse(now time.Time) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if n := len(b.arrivals); n > 0 && !b.lags {
		b.arrivals = []arrival[P]{{b.arrivals[n-1].at, now}}
	}
}

// Forget is for a server that is launched or promoted.
func (b *Backlog[P]) Forget() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.arrivals, b.lags = nil, false
}

// String is the reason of a replica that lags, or "".
func (b *Backlog[P]) String() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	if !b.lags {
		return ""
	}
	return "this replica has fallen more than " + lagBegins.String() + " behind in applying transactions: until it catches up, it serves no readers and its promotion would be delayed"
}
