package executor

import (
	"context"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/internal/check"
	"github.com/holdfast-ha/holdfast/internal/sleep"
	"github.com/holdfast-ha/holdfast/policy"
)

// repeatCheck asks a resource's service at once and after each interval, until ctx ends. It asks
// outside of the resource's lane, so a service that hangs delays no other operation.
func (e *Executor) repeatCheck(ctx context.Context, name string, r *Recurring) {
	s := checkedService{health: check.Health{Good: true}, began: time.Now()}
	checks, err := check.Parse(r.Op.Action.Params[policy.CheckParameter])
	if err != nil || len(checks) != 1 { // only a parameter that was written by hand can be wrong
		a := check.Answer{Unable: true, Asked: policy.CheckParameter, Text: "this parameter must define exactly one health check; use a check block instead of setting the parameter directly"}
		e.judgeCheck(ctx, name, r, &s, a)
		return
	}
	s.check = checks[0].WithSecrets(e.cfg.Secret)
	for previous := s.began; ; {
		asked := time.Now()
		a := e.runCheck(ctx, name, &s)
		if ctx.Err() != nil {
			return
		}
		if a.OK && !s.answered {
			e.cfg.Logger.Info("a health check has passed; its startup grace period is over", "resource", name, "check", a.String())
		}
		e.renewGrace(name, r, &s, a.OK, previous)
		previous = asked
		e.judgeCheck(ctx, name, r, &s, a)
		if sleep.For(ctx, time.Until(asked.Add(s.pause(asked)))) != nil {
			return
		}
	}
}

// runCheck runs a check once. After a failure a different peer is next, so that one peer's broken network fails no check.
// Without an answer from a peer, this node runs the check itself.
//
// Invariant: while a peer is up, a local pass neither ends a failure nor replaces two answers in a row, because a local
// check does not notice a blocked port.
func (e *Executor) runCheck(ctx context.Context, name string, s *checkedService) check.Answer {
	if !s.check.FromPeer || e.cfg.CheckFromPeer == nil {
		return s.check.Run(ctx, check.Target{})
	}
	remote, ran := e.cfg.CheckFromPeer(ctx, name, s.check, s.turn)
	suspect := s.peerFailed
	if s.peerFailed = !remote.OK && (ran || remote.Unable); s.peerFailed {
		s.turn++
	}
	if ran {
		return remote
	}
	local := s.check.Run(ctx, check.Target{})
	if local.OK && remote.Unable && suspect {
		return remote
	}
	return local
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

// checkedService is what the answers of one health check have shown so far. It is pure.
type checkedService struct {
	check      check.Check
	health     check.Health
	began      time.Time
	answered   bool // the service has passed once, which ends its grace
	doubted    bool // a bad answer within the grace was reported
	turn       int  // selects the peer that runs the check
	peerFailed bool // the last peer that was asked failed the check, or did not answer
}

// firstPause is how long a service has for its first good answer before it is shown as degraded,
// and the least time between questions until then.
const firstPause = time.Second

// pause is how long after its last question the service is asked again. Until its first good answer
// that is sooner than the interval, so that the status soon says whether a start has helped.
func (s *checkedService) pause(now time.Time) time.Duration {
	if age := now.Sub(s.began); !s.answered && age < s.check.Grace {
		return min(s.check.Interval, max(firstPause, age/2))
	}
	return s.check.Interval
}

// isCheck reports whether a recurring monitor is a health check.
func (r *Recurring) isCheck() bool { return r.Op.Action.Params[policy.CheckParameter] != "" }

// take judges an answer for the monitor r. It returns a failure to report, or says that the
// agent must be asked.
//
// Invariant: only the agent says that a resource runs. A check of a service address also passes
// when another node answers, so it can find a failure and nothing else.
func (s *checkedService) take(r *Recurring, a check.Answer, now time.Time) (failure *agents.Result, askAgent bool) {
	s.answered = s.answered || a.OK
	expected := agents.Code(r.Op.Action.ExpectedRC)
	if !a.Unable && !s.answered && now.Sub(s.began) < s.check.Grace {
		news := !s.doubted && now.Sub(s.began) >= firstPause // it is no failure yet, but nobody should take the service for well
		s.doubted = s.doubted || news
		return nil, news
	}
	if s.health = s.health.After(a, s.check); !s.health.Good {
		code := agents.ErrGeneric
		if expected == agents.RunningMaster {
			code = agents.FailedMaster
		}
		return &agents.Result{Status: agents.Done, Code: code, Reason: "check " + s.health.Why, Started: now.Add(-a.Took), Finished: now}, false
	}
	want := expected
	if a.Unable {
		want = degraded(expected)
	}
	return nil, (a.OK || a.Unable) && (r.last.Status != policy.OpDone || r.last.RC != int64(want))
}

// withAnswer is the agent's result for a check that has not failed. A check that can not be made
// is somebody's mistake and no failure of the service, so the resource only counts as degraded.
// So does one whose check fails within its grace.
func withAnswer(res agents.Result, a check.Answer) agents.Result {
	if res.Status != agents.Done || !runs(int64(res.Code)) {
		return res
	}
	res.Code, res.Reason = res.Code.Healthy(), "check "+a.String()
	switch {
	case a.Unable:
		res.Code, res.Reason = degraded(res.Code), "a check cannot be run: "+a.String()
	case !a.OK:
		res.Code, res.Reason = degraded(res.Code), policy.CheckNotPassed+a.String()
	}
	return res
}

func degraded(running agents.Code) agents.Code {
	if running == agents.RunningMaster {
		return agents.DegradedMaster
	}
	return agents.Degraded
}
