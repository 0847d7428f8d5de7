package executor

import (
	"time"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// Alone is what a node ends by itself, without a majority, until the log has heard of it.
//
// Invariant: nothing is made to run by an order that was given without knowing what this
// node has ended, or is ending. When there is a majority again, the leader believes what the
// log said last: it would start an address on a disk that is being unmounted.
type Alone struct {
	underway int
	heard    uint64        // where the log heard of the last one
	quiet    chan struct{} // closed when nothing is under way
}

// Begins counts one more.
func (a *Alone) Begins() {
	if a.underway++; a.quiet == nil {
		a.quiet = make(chan struct{})
	}
}

// Heard says that the log has one at this index, or that it need not hear of it.
func (a *Alone) Heard(index uint64) {
	a.heard = max(a.heard, index)
	if a.underway--; a.underway == 0 {
		close(a.quiet)
		a.quiet = nil
	}
}

// Busy says whether something is under way.
func (a *Alone) Busy() bool { return a.underway > 0 }

// Voids says whether an order is out of date for it.
func (a *Alone) Voids(op *state.Operation) bool {
	switch op.Action.Task {
	case policy.TaskStart, policy.TaskPromote, policy.TaskMigrateTo, policy.TaskMigrateFrom:
		return a.Busy() || op.Index <= a.heard
	}
	return false
}

// HoldTime is how long such an order is left unanswered: until the log knows more, or half
// of the time that it has. Then it is decided again.
func (a *Alone) HoldTime(op *state.Operation) time.Duration {
	return time.Duration(op.Action.TimeoutMS) * time.Millisecond / 2
}

// outdated says whether an order is void for what this node has ended by itself. It waits
// until the log has heard of that, for the same would be ordered again until then.
func (e *Executor) outdated(op *state.Operation) bool {
	e.mu.Lock()
	void, quiet := e.alone.Voids(op), e.alone.quiet
	e.mu.Unlock()
	if void && quiet != nil {
		select {
		case <-quiet:
		case <-time.After(e.alone.HoldTime(op)):
		case <-e.ctx.Done():
		}
	}
	return void
}
