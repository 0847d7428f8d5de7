package ops

import (
	"cmp"
	"context"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/change/inquiry"
	"github.com/holdfast-ha/holdfast/crm/internal/change/precheck"
	"github.com/holdfast-ha/holdfast/crm/internal/node/backend"
	"github.com/holdfast-ha/holdfast/crm/internal/service/lb"
	"github.com/holdfast-ha/holdfast/crm/internal/service/lb/lbhealth"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/parallel"
	"github.com/holdfast-ha/holdfast/policy"
)

// inquiryLimit bounds all rounds of questions of one request.
const inquiryLimit = 3 * inquiry.LongLimit

// inquire calls round, and gets its open questions answered, until it is over.
func (s *Service) inquire(ctx context.Context, answers *inquiry.Answers, round func(*inquiry.Answers) (over bool)) {
	ctx, cancel := context.WithTimeout(ctx, inquiryLimit)
	defer cancel()
	for !round(answers) {
		if ctx.Err() != nil { // the rules go on without the answers that are missing
			round(nil)
			return
		}
		open := answers.Open()
		for i, answer := range parallel.Map(open, func(q inquiry.Question) inquiry.Answer { return s.ask(ctx, q) }) {
			answers.Take(open[i], answer)
		}
	}
}

// settle calls f until the nodes have answered all its questions.
func (s *Service) settle(ctx context.Context, answers *inquiry.Answers, f func(*inquiry.Answers)) {
	s.inquire(ctx, answers, func(a *inquiry.Answers) bool { return a.Settled(func() { f(a) }) })
}

// Settle is for the daemon's own loops: it calls f until the nodes have answered all its questions.
func Settle(ctx context.Context, b backend.Extended, f func(*inquiry.Answers)) {
	(&Service{Backend: b}).settle(ctx, &inquiry.Answers{}, f)
}

// checkSpare is how much less time a node takes than a question may last, so that what it has found by then arrives.
const checkSpare = 2 * time.Second

func (s *Service) ask(ctx context.Context, q inquiry.Question) (a inquiry.Answer) {
	ctx, cancel := context.WithTimeout(ctx, q.Limit)
	defer cancel()
	if q.Directs != "" {
		a.Directed, a.Err = s.Backend.Directed(ctx, q.Node, q.Directs, s.Backend.State().Index)
	} else {
		a.Checks, a.Err = s.Backend.Check(ctx, q.Node, q.Checks, max(q.Limit, inquiry.LongLimit)-checkSpare)
	}
	if a.Err == nil && ctx.Err() != nil { // what has failed for lack of time is no objection
		return inquiry.Answer{Err: apitypes.Errorf(apitypes.Timeout, "%v", ctx.Err())}
	}
	return a
}

// Check answers another member's questions, or those of a person at this node.
func (r *Request) Check(req apitypes.CheckRequest) ([]precheck.Answer, error) {
	limit := time.Duration(req.LimitMS) * time.Millisecond
	if limit <= 0 {
		limit = inquiry.LongLimit
	}
	return r.Backend.Check(r.Ctx, cmp.Or(req.Node, r.Backend.Self()), req.Questions, min(limit, inquiry.FileLimit))
}

// RunChecks runs the health checks of a resource and its parts once, where each runs. The results count for nothing.
func (r *Request) RunChecks(name string) (results []apitypes.CheckResult, err error) {
	st, self := r.Backend.State(), r.Backend.Self()
	if state.FindResource(st.Config.Policy, name) == nil {
		return nil, backend.NoResource(st, name)
	}
	var trials []inquiry.Trial
	v := lbhealth.View(st, r.Backend.Cluster(), time.Now())
	scripts, parts := precheck.Scripts(st, v.Now), lb.StandsFor(v, name)
	state.EachResource(st.Config.Policy, func(part *policy.Resource) {
		if !parts[part.ID] {
			return
		}
		trials = append(trials, inquiry.ResourceTrials(st, part, scripts[part.ID], self)...)
		if service, ok := v.InUse(part); ok && len(service.Checks) > 0 {
			trials = append(trials, inquiry.ServerTrial(part.ID, cmp.Or(v.Director(part.ID), self), service, v.Members(service)))
		}
	})
	if len(trials) == 0 {
		return nil, apitypes.Errorf(apitypes.NotApplicable, `%s has no check; add a block such as check "http" { port = 80 } to the resource`, name)
	}
	r.settle(r.Ctx, &inquiry.Answers{}, func(a *inquiry.Answers) { results = a.Try(trials) })
	return results, nil
}
