package process

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/internal/outcome"
	"github.com/holdfast-ha/holdfast/internal/proc"
)

// Settle is how long a process without the parameter ready must live before
// its start counts as done: long enough for a wrong option to show.
const Settle = 100 * time.Millisecond

// start makes sure that the process runs, and is ready.
func (a *Agent) start(ctx context.Context, req agents.Request, s settings) agents.Result {
	f, err := a.lookOrClaim(req, s)
	if err != nil {
		return outcome.Of(agents.ErrGeneric, "%v", err)
	}
	if f.alive {
		return a.awaitReady(ctx, s, f.main, past{})
	}
	l, r := s.plan(req)
	if r.Code != agents.OK {
		return r
	}
	if len(f.left) > 0 {
		a.log.Warn("killing child processes left over from an earlier run", "resource", req.Resource, "pids", proc.Describe(f.left))
		if r := a.end(ctx, req, s, f); r.Status != agents.Done || r.Code != agents.OK {
			return r
		}
	}
	before := lookBack(ctx, s.ready)
	id, err := a.launch(ctx, l, s)
	if err != nil {
		if ctx.Err() != nil {
			return outcome.Cancelled("start was cancelled before the command ran: %v", err)
		}
		return outcome.Of(agents.ErrGeneric, "%v", err)
	}
	return a.awaitReady(ctx, s, id, before)
}

// awaitReady waits until the process serves, or has settled, or is dead. before is
// what there was to be seen of the parameter ready when the process was started.
//
// Invariant: an answer counts only if the process lives after it, and not if it is certain to be
// somebody else's: a process that can not have its port is about to end.
func (a *Agent) awaitReady(ctx context.Context, s settings, id identity, before past) agents.Result {
	var ended <-chan struct{}
	if c := a.ours(s.pidfile, id); c != nil {
		ended = c.ended
	}
	t := &trial{agent: a, set: s, id: id, before: before, began: time.Now()}
	pause := time.Millisecond
	timer := time.NewTimer(0)
	defer timer.Stop()
	why := errors.New("the readiness check has not run yet")
	for {
		select {
		case <-ctx.Done():
			return outcome.Cancelled("process %d is not ready: %v; it is still running", id.pid, why)
		case <-ended:
		case <-timer.C:
		}
		if !lives(id) {
			return outcome.Of(agents.ErrGeneric, "%s before it was ready%s%s", a.obituary(ctx, s.pidfile, id), a.daemonized(s, id), a.lastWords(s, id))
		}
		err := t.ask(ctx)
		if err == nil && lives(id) {
			return agents.Result{Status: agents.Done}
		}
		// The deadline may cut the last question short. That says less than who has the port.
		if _, taken := why.(*foreignListener); !taken || !expired(ctx) {
			why = err
		}
		pause = min(pause*3/2+time.Millisecond, 100*time.Millisecond)
		timer.Reset(pause)
	}
}

// expired goes by the clock too: a connection notices the deadline before the context does.
func expired(ctx context.Context) bool {
	deadline, ok := ctx.Deadline()
	return ctx.Err() != nil || ok && !time.Now().Before(deadline)
}

// obituary is epitaph for a process just found dead: a child is reaped first,
// so that its exit status is known.
func (a *Agent) obituary(ctx context.Context, pidfile string, id identity) string {
	if c := a.ours(pidfile, id); c != nil {
		select {
		case <-c.ended:
		case <-ctx.Done():
		}
	}
	return a.epitaph(pidfile, id)
}

// daemonized is the hint for a command that has ended and left a process in another session, or "".
func (a *Agent) daemonized(s settings, id identity) string {
	f, _ := a.look(s.pidfile, true) // without an answer there is no hint
	for _, p := range f.left {
		if p.Session != id.pid {
			return fmt.Sprintf("; it has daemonized as process %d, but the command must stay in the foreground", p.PID)
		}
	}
	return ""
}
