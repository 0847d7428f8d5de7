package daemon

import (
	"context"
	"errors"
	"sync/atomic"
	"time"
)

// Heartbeats are datagrams, and log entries travel on streams. Where only the streams are blocked, as by a firewall that
// admits no new connections, a node has quorum and can record nothing. Its copy of the state then looks as good as
// ever, so the node itself has to tell.

// stallAfter is how long proposals must have failed. An election and the next proposal take less.
const stallAfter = 10 * time.Second

// stall notes that this node's proposals get no answer.
type stall struct {
	since atomic.Pointer[time.Time] // the first timeout after the last answer
}

// note takes the end of a proposal. waited is the error of its context.
func (s *stall) note(now time.Time, err, waited error) {
	if err == nil {
		s.end()
	} else if errors.Is(waited, context.DeadlineExceeded) {
		s.since.CompareAndSwap(nil, &now)
	}
}

func (s *stall) end() { s.since.Store(nil) }

// suspected reports whether the last proposal has timed out, so that another has to be tried.
func (s *stall) suspected() bool { return s.since.Load() != nil }

func (s *stall) lasts(now time.Time) bool {
	since := s.since.Load()
	return since != nil && now.Sub(*since) >= stallAfter
}
