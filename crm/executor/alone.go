package executor

import (
	"os"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// Alone tracks the stops and demotions that a node without quorum has made by itself, until
// their results are in the log.
//
// Invariant: an order to start or promote is void if it was given before those results
// reached the log. When quorum returns the leader acts on outdated state, and could start a
// service on a disk that is being unmounted.
type Alone struct {
	underway int
	heard    uint64        // log index of the last such result
	quiet    chan struct{} // closed when nothing is under way
}

// Begins records that such an action has begun.
func (a *Alone) Begins() {
	if a.underway++; a.quiet == nil {
		a.quiet = make(chan struct{})
	}
}

// Heard records that an action's result is in the log at index, or needs no report (0).
func (a *Alone) Heard(index uint64) {
	a.heard = max(a.heard, index)
	if a.underway--; a.underway == 0 {
		close(a.quiet)
		a.quiet = nil
	}
}

// Busy says whether something is under way.
func (a *Alone) Busy() bool { return a.underway > 0 }

// Voids reports whether an order is void under the invariant of [Alone].
func (a *Alone) Voids(op *state.Operation) bool {
	switch op.Action.Task {
	case policy.TaskStart, policy.TaskPromote, policy.TaskMigrateTo, policy.TaskMigrateFrom:
		return a.precedes(op)
	}
	return false
}

// VoidsAfterEnd is [Alone.Voids] for a resource whose last operation was such a stop or demotion. A
// recurring monitor is void too: it would find what was done on purpose, and call it a failure.
func (a *Alone) VoidsAfterEnd(op *state.Operation) bool {
	return a.Voids(op) || op.Action.Task == policy.TaskMonitor && op.Action.IntervalMS > 0 && a.precedes(op)
}

// precedes reports whether an order was given before the log had all results.
func (a *Alone) precedes(op *state.Operation) bool { return a.Busy() || op.Index <= a.heard }

// HoldTime is the longest that a void order stays unanswered while the results reach the
// log: half of its timeout. The controller then decides again.
func (a *Alone) HoldTime(op *state.Operation) time.Duration {
	return time.Duration(op.Action.TimeoutMS) * time.Millisecond / 2
}

// outdated reports whether [Alone] voids an order. It first waits for the results to reach
// the log, because until then the same order would be repeated.
func (e *Executor) outdated(op *state.Operation) bool {
	e.mu.Lock()
	alone := e.alone.For(e.state, op)
	void, quiet := alone.Voids(op), alone.quiet
	if e.endedAlone[op.Action.HistoryID] != "" {
		void = alone.VoidsAfterEnd(op)
	}
	e.mu.Unlock()
	if void && quiet != nil {
		select {
		case <-quiet:
		case <-time.After(alone.HoldTime(op)):
		case <-e.ctx.Done():
		}
	}
	return void
}

// A daemon may end before the log has heard what it stopped or demoted without quorum. The last
// node of a cluster that is shut down always does. So each such action leaves a file beside the
// run files, and the next daemon of the boot reports it.
//
// Invariant: it is reported only if the agent still says so. While no daemon ran, somebody may
// have started the service by hand.

const aloneFile = ".alone"

// keepEndedAlone notes the task by which a resource was ended alone, or with "" forgets it.
// e.mu is held.
func (e *Executor) keepEndedAlone(name, task string) {
	if e.endedAlone[name] == task {
		return
	}
	var what any
	if delete(e.endedAlone, name); task != "" {
		e.endedAlone[name], what = task, task
	}
	if e.cfg.RunDir == "" {
		return
	}
	if err := writeKept(e.cfg.RunDir, name, aloneFile, what); err != nil {
		e.cfg.Logger.Warn("cannot save the record of an operation performed without quorum; if the daemon restarts, the resource will be reported as failed", "resource", name, "action", task, "error", err)
	}
}

// resumeEndedAlone has each of the resources that an earlier daemon ended alone looked at, before
// any order or monitor. e.mu is held.
func (e *Executor) resumeEndedAlone(names []string) {
	if e.cfg.RunDir == "" {
		return
	}
	for _, name := range names {
		path := keptPath(e.cfg.RunDir, name, aloneFile)
		if file, err := os.Stat(path); err == nil && os.Remove(path) == nil && e.monitored[name] != nil {
			e.alone.Begins(name)
			e.enqueue(e.lanes, name, func() { e.confirmEndedAlone(name, file.ModTime()) })
		}
	}
}

// confirmEndedAlone runs in the resource's lane.
func (e *Executor) confirmEndedAlone(name string, at time.Time) {
	e.mu.Lock()
	was := e.monitored[name]
	if was == nil {
		e.alone.Heard(name, 0)
		e.mu.Unlock()
		return
	}
	op, promoted := was.Question(), was.expected == int64(agents.RunningMaster)
	e.mu.Unlock()
	switch res := e.run(e.ctx, op); {
	case res.Status == agents.Done && res.Code == agents.NotRunning:
		op.Action.Task = policy.TaskStop
	case res.Status == agents.Done && res.Code == agents.OK && promoted:
		op.Action.Task = policy.TaskDemote
	default:
		e.mu.Lock()
		e.alone.Heard(name, 0)
		e.mu.Unlock()
		return
	}
	e.reportEndedAlone(was, e.before(op), agents.Result{Status: agents.Done, Code: agents.OK}, at)
}
