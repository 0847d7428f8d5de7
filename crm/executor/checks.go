package executor

import (
	"context"
	"time"

	"github.com/holdfast-ha/holdfast/internal/check"
	"github.com/holdfast-ha/holdfast/policy"
)

// repeatCheck asks a resource's service at once and after each interval, until ctx ends. It asks
// outside of the resource's lane, so a service that hangs delays no other operation.
func (e *Executor) repeatCheck(ctx context.Context, name string, r *Recurring) {
	s := checkedService{health: check.Health{Good: true}, began: time.Now()}
	checks, err := check.Parse(r.Op.Action.Params[policy.CheckParameter])
	if err != nil || len(checks) != 1 { // only a parameter that was written by hand can be wrong
		a := check.Answer{Unable: true, Asked: policy.CheckParameter, Text: "it does not describe one check; write a check block"}
		e.judgeCheck(ctx, name, r, &s, a)
		return
	}
	s.check = checks[0]
	for {
		asked := time.Now()
		a := s.check.Run(ctx, check.Target{})
		if ctx.Err() != nil {
			return
		}
		if a.OK && !s.answered {
			e.cfg.Logger.Info("a check has passed, which ends its grace", "resource", name, "check", a.String())
		}
		e.judgeCheck(ctx, name, r, &s, a)
		select {
		case <-ctx.Done():
			return
		case <-time.After(time.Until(asked.Add(s.pause(asked)))):
		}
	}
}

// judgeCheck takes an answer and reports a change.
func (e *Executor) judgeCheck(ctx context.Context, name string, r *Recurring, s *checkedService, a check.Answer) {
	e.mu.Lock()
	failure, askAgent := s.take(r, a, time.Now())
	e.mu.Unlock()
	switch {
	case failure != nil:
		e.reportChange(ctx, name, r, *failure, "")
	case askAgent:
		e.checkInLane(ctx, name, func(ctx context.Context) { e.reportChange(ctx, name, r, withAnswer(e.run(ctx, r.Op), a), "") })
	}
}
