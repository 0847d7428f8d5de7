package executor

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/state"
)

// A command that the cluster runs on this node, such as a package upgrade, may restart a service. While such a
// command runs, the failure of a monitor is deferred, and is dropped if the service comes back.
//
// Invariant: a deferred failure never occupies a lane, and the results of orders are never deferred. The recovery
// of other resources and nodes therefore does not wait for the command.

const (
	// restartLimit is how long a service may be down during a command before its failure is reported.
	restartLimit = time.Minute
	// restartPoll is the pause before a monitor with a deferred failure is repeated.
	restartPoll = time.Second
	// stoppedByCommand is the reason of a failure for which the agent gives none.
	stoppedByCommand = "the resource stopped while a command from 'crm roll' or from a managed file's 'then' setting was running"
)

// commands tracks the commands that may restart services. The executor's mutex guards it.
type commands struct {
	running  int
	finished time.Time // of the latest one
}

// mayHaveRestarted reports whether a command may have restarted the resource of an operation after a given time.
// Resources of built-in agents have no service manager through which a command could restart them.
func (c commands) mayHaveRestarted(op *state.Operation, after time.Time) bool {
	return (c.running > 0 || c.finished.After(after)) && (op.Class != agents.BuiltIn || op.Type == "systemd")
}

// deferredFailure is a failure of one monitor that has not been reported.
type deferredFailure struct {
	since   time.Time
	polling bool // a repetition of the monitor is scheduled
}

// ExpectRestarts announces a command that may restart services on this node. Call finish once, when the command has
// exited. It returns when the log has the failures of the services that are still down, or when ctx ends.
func (e *Executor) ExpectRestarts() (finish func(ctx context.Context)) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.commands.running++
	return e.finishCommand
}

func (e *Executor) finishCommand(ctx context.Context) {
	var confirmed sync.WaitGroup
	defer confirmed.Wait()
	e.mu.Lock()
	defer e.mu.Unlock()
	now := time.Now()
	for name, c := range e.monitors {
		if e.commands.mayHaveRestarted(c.resource.Basis, now) {
			confirmed.Go(func() { e.confirmDeferred(ctx, name, c) })
		}
	}
	e.commands = commands{running: e.commands.running - 1, finished: now}
}

// confirmDeferred monitors a resource, repeats the monitors whose failures were deferred, and waits for their reports.
func (e *Executor) confirmDeferred(ctx context.Context, name string, c *monitorSet) {
	e.look(c, name, stoppedByCommand) // the event of a stop may arrive later
	e.awaitLane(ctx, e.lanes, name)
	e.mu.Lock()
	for r, failure := range c.deferred {
		failure.since = time.Time{} // another running command must not defer it again
		e.repeatMonitor(name, c, r)
	}
	e.mu.Unlock()
	e.awaitLane(ctx, e.lanes, name)
	e.awaitLane(ctx, e.out, name)
}

// awaitLane waits for the work that is now in a lane.
func (e *Executor) awaitLane(ctx context.Context, lanes map[string]*lane, name string) {
	done := make(chan struct{})
	e.mu.Lock()
	e.enqueue(lanes, name, func() { close(done) })
	e.mu.Unlock()
	select {
	case <-done:
	case <-ctx.Done():
	case <-e.ctx.Done():
	}
}

// deferFailure reports whether a result must be withheld. r is nil for a resource without a recurring monitor.
func (e *Executor) deferFailure(name string, r *Recurring, res agents.Result) bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	c := e.monitors[name]
	if c == nil || r != nil && !runs(int64(r.Op.Action.ExpectedRC)) {
		return false
	}
	if res.Status == agents.Done && runs(int64(res.Code)) || !e.commands.mayHaveRestarted(c.resource.Basis, res.Started) {
		delete(c.deferred, r)
		return false
	}
	if c.deferred == nil {
		c.deferred = map[*Recurring]*deferredFailure{}
	}
	if c.deferred[r] == nil {
		c.deferred[r] = &deferredFailure{since: time.Now()}
		e.cfg.Logger.Info("a resource stopped while a command from 'crm roll' or from a managed file's 'then' setting was running; waiting for the resource to restart", "resource", name, "result", res.String())
	}
	failure := c.deferred[r]
	if time.Since(failure.since) >= restartLimit {
		return false
	}
	if !failure.polling {
		failure.polling = true
		time.AfterFunc(restartPoll, func() {
			e.mu.Lock()
			defer e.mu.Unlock()
			if failure.polling = false; c.deferred[r] == failure {
				e.repeatMonitor(name, c, r)
			}
		})
	}
	return true
}

// repeatMonitor queues another run of a monitor. A health check repeats by itself. e.mu is held.
func (e *Executor) repeatMonitor(name string, c *monitorSet, r *Recurring) {
	if r == nil {
		e.enqueue(e.lanes, name, func() { e.lookOnce(c, name, stoppedByCommand) })
	} else if b := c.recurring[r]; b != nil && !r.isCheck() {
		e.enqueue(e.lanes, name, func() {
			e.check(b.ctx, name, func(ctx context.Context) { e.reportChange(ctx, name, r, e.run(ctx, r.Op), stoppedByCommand) })
		})
	}
}

// renewGrace gives a service that a command may have restarted the same grace period as after a start. previous is
// the time of the question before this answer.
func (e *Executor) renewGrace(name string, r *Recurring, s *checkedService, passed bool, previous time.Time) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if c := e.monitors[name]; passed && c != nil {
		delete(c.deferred, r)
	} else if s.answered && s.health.Good && e.commands.mayHaveRestarted(r.Op, previous) {
		s.began, s.answered, s.doubted = time.Now(), false, false
	}
}

// IfUnused calls act between the operations of a resource, unless the cluster runs a resource with the same agent
// on this node. An order that changes the resource cancels act. The result is that of act, or nil.
func (e *Executor) IfUnused(ctx context.Context, resource string, agent agents.Spec, act func(context.Context) error) error {
	result := make(chan error, 1)
	e.checkInLane(ctx, resource, func(ctx context.Context) {
		e.mu.Lock()
		used := slices.ContainsFunc(slices.Collect(maps.Values(e.monitored)), func(m *MonitoredResource) bool {
			return runs(m.expected) && specOf(m.Basis) == agent
		})
		e.mu.Unlock()
		if !used {
			result <- act(ctx)
		}
	})
	select {
	case err := <-result:
		return err
	default:
		return nil
	}
}
