package process

import (
	"context"
	"os"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/internal/outcome"
)

// stop ends the process and its descendants.
func (a *Agent) stop(ctx context.Context, req agents.Request, s settings) agents.Result {
	f, err := a.look(s.pidfile, true)
	if err != nil {
		return outcome.Of(agents.ErrGeneric, "%v", err)
	}
	if r := a.end(ctx, req, s, f); r.Status != agents.Done || r.Code != agents.OK {
		return r
	}
	if _, err := readRecord(s.pidfile); err == nil { // leave files alone that are not ours
		if err := os.Remove(s.pidfile); err != nil {
			return outcome.Of(agents.ErrGeneric, "cannot remove the pid file: %v", err)
		}
	}
	return agents.Result{Status: agents.Done}
}

// end asks what was found to end, waits, and then insists.
func (a *Agent) end(ctx context.Context, req agents.Request, s settings, f found) agents.Result {
	if f.nothing() {
		return agents.Result{Status: agents.Done}
	}
	a.setEnding(s.pidfile, f.main)
	grace, began := min(s.killAfter, req.Timeout*3/4), time.Now()
	if err := f.family().End(ctx, s.stopSignal, grace); err != nil {
		a.setEnding(s.pidfile, identity{})
		if ctx.Err() != nil {
			return outcome.Cancelled("%v", err)
		}
		return outcome.Of(agents.ErrGeneric, "%v", err)
	}
	if time.Since(began) > grace {
		a.log.Warn("processes did not exit in time, and were killed", "resource", req.Resource, "signal", s.stopSignal)
	}
	if f.alive {
		a.await(ctx, s.pidfile, f.main) // until it is reaped
	}
	return agents.Result{Status: agents.Done}
}
