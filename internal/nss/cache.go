package nss

import (
	"context"
	"sync"
	"time"
)

const (
	// maxAge keeps frequent monitors from running getent each time. It exceeds Timeout, so a query
	// never runs twice at once.
	maxAge = 10 * time.Second
	// localWait is how long the first lookup of a local user waits for groups from the directory.
	localWait = time.Second
	// refreshWait is how long a lookup waits for a new answer before it uses the previous one.
	refreshWait = 100 * time.Millisecond
)

var answers = &cache{getent: Getent}

type query struct{ database, key string }

// cache holds the latest answer to each query.
type cache struct {
	getent  func(ctx context.Context, database string, keys ...string) (string, error)
	entries sync.Map // query → *entry
}

type entry struct {
	mu       sync.Mutex
	line     string        // the latest successful answer
	err      error         // of the latest completed run
	started  time.Time     // of the latest run
	deadline time.Time     // until which callers wait for that run
	done     chan struct{} // closed when it completes
}

// get answers a query. Concurrent callers share one run of getent, and wait for it no longer than wait.
//
// An answer is only ever replaced by another one. getent exits with the same code for a deleted
// account and for an unreachable directory, and an outage must not fail the monitors on all nodes.
func (c *cache) get(q query, wait time.Duration) (string, error) {
	stored, _ := c.entries.LoadOrStore(q, &entry{})
	e := stored.(*entry)
	e.mu.Lock()
	if now := time.Now(); now.Sub(e.started) > maxAge {
		// Only a caller that cannot continue without an answer waits the full time again.
		if e.line != "" || wait < Timeout && e.done != nil {
			wait = refreshWait
		}
		e.started, e.deadline, e.done = now, now.Add(wait), make(chan struct{})
		go c.refresh(q, e, e.done)
	}
	done, deadline := e.done, e.deadline
	e.mu.Unlock()
	select {
	case <-done:
	case <-time.After(time.Until(deadline)):
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	switch {
	case e.line != "":
		return e.line, nil
	case e.err != nil:
		return "", e.err
	}
	return "", errTimeout
}

func (c *cache) refresh(q query, e *entry, done chan<- struct{}) {
	defer close(done)
	line, err := c.getent(context.Background(), q.database, q.key)
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.err = err; err == nil {
		e.line = line
	}
}
