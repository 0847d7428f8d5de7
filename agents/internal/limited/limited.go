// Package limited enforces the timeout of a resource agent's operation.
package limited

import (
	"context"
	"errors"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/internal/outcome"
)

// Run gives an operation the request's timeout, tells a timeout from a caller who gave up, and
// stamps the result with its times.
func Run(ctx context.Context, req agents.Request, run func(context.Context, agents.Request) agents.Result) agents.Result {
	began := time.Now()
	limited, cancel := context.WithTimeout(ctx, max(req.Timeout, 0))
	defer cancel()
	r := run(limited, req)
	if errors.Is(limited.Err(), context.DeadlineExceeded) && r.Status == agents.Cancelled && ctx.Err() == nil {
		r.Status = agents.TimedOut
	}
	return r.During(began, time.Now())
}

// Detached runs work that can hang in a system call, which no context interrupts. When ctx ends,
// work has the grace period to return; then its goroutine is abandoned. Work must therefore hold
// a lock of its resource, so that the next operation waits for it. what names the work in the reason.
func Detached(ctx context.Context, what string, grace time.Duration, work func() agents.Result) agents.Result {
	done := make(chan agents.Result, 1)
	go func() { done <- work() }()
	var r agents.Result
	select {
	case r = <-done:
		if ctx.Err() == nil || r.Code == agents.OK {
			return r
		}
	case <-ctx.Done():
		select {
		case r = <-done:
		case <-time.After(grace):
			r.Reason = "a system call is blocked in the kernel and was abandoned"
		}
	}
	if r.Reason == "" {
		return outcome.Cancelled("%s did not finish", what)
	}
	return outcome.Cancelled("%s did not finish: %s", what, r.Reason)
}
