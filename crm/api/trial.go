package api

import (
	"cmp"
	"context"
	"net/http"
	"net/url"
	"slices"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/change/precheck"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/health"
	"github.com/holdfast-ha/holdfast/crm/internal/service/lb"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/check"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// trial is a question to a node, and the results that it fills in.
type trial struct {
	resource, node, checks string
	servers                []string // one for each target
	targets                []check.Target
}

// postTrial runs the health checks of a resource and its parts once, where each runs. The
// answers count for nothing.
func (s *Server) postTrial(r *http.Request) (any, error) {
	st, name := s.backend.State(), r.PathValue("rsc")
	if state.FindResource(st.Config.Policy, name) == nil {
		return nil, s.noResource(name)
	}
	var trials []trial
	scripts := precheck.Scripts(st, time.Now())
	parts := lb.StandsFor(health.BalancerView(st, s.backend.Cluster(), time.Now()), name)
	state.EachResource(st.Config.Policy, func(part *policy.Resource) {
		if parts[part.ID] {
			trials = append(trials, s.resourceTrials(st, part, scripts[part.ID])...)
			trials = append(trials, s.serverTrials(st, part)...)
		}
	})
	if len(trials) == 0 {
		return nil, apitypes.Errorf(apitypes.NotApplicable, `%s has no check; add a block such as check "http" { port = 80 } to the resource`, name)
	}
	ctx, cancel := context.WithTimeout(r.Context(), checkLimit)
	defer cancel()
	return s.tryAll(ctx, trials), nil
}

// tryAll puts all questions at the same time.
func (s *Server) tryAll(ctx context.Context, trials []trial) []apitypes.CheckResult {
	results := make([][]apitypes.CheckResult, len(trials))
	var asked sync.WaitGroup
	for i, t := range trials {
		asked.Go(func() { results[i] = s.try(ctx, t) })
	}
	asked.Wait()
	all := []apitypes.CheckResult{}
	for _, list := range results {
		all = append(all, list...)
	}
	return all
}

// trialsOn are the checks of a resource's parts on some members, as far as the parts run there.
func (s *Server) trialsOn(st *state.State, scripts map[string]map[string]precheck.Script, resource string, nodes ...string) (trials []trial) {
	for _, name := range mapkeys.Sorted(state.Descendants(state.FindResource(st.Config.Policy, resource))) {
		if len(st.Instances(name)) > 0 {
			trials = append(trials, s.resourceTrials(st, state.FindResource(st.Config.Policy, name), scripts[name])...)
		}
	}
	return slices.DeleteFunc(trials, func(t trial) bool { return !slices.Contains(nodes, t.node) })
}

// resourceTrials are the checks of a primitive on each node that runs it, or here if none does. A tracker's
// script, of which scripts has one for each node, takes the place of the check that reads its stored result.
func (s *Server) resourceTrials(st *state.State, r *policy.Resource, scripts map[string]precheck.Script) []trial {
	on := precheck.ChecksOn(st, r)
	if len(st.Instances(r.ID)) == 0 {
		for _, op := range r.Operations.List {
			if op.Check() != "" && op.Role() == "" {
				on[s.backend.Self()] = append(on[s.backend.Self()], op)
			}
		}
	}
	var trials []trial
	for _, node := range mapkeys.Sorted(on) {
		for _, op := range on[node] {
			checks := op.Check()
			if scripts[node].ReportedBy(checks) {
				checks = cmp.Or(scripts[node].Check(), checks)
			}
			trials = append(trials, trial{resource: r.ID, node: node, checks: checks, servers: []string{""}, targets: []check.Target{{}}})
		}
	}
	return trials
}

func (s *Server) try(ctx context.Context, t trial) []apitypes.CheckResult {
	question := precheck.Trial(t.resource, t.checks, t.targets...)
	answers, err := s.backend.Check(ctx, t.node, []precheck.Question{question}, checkLimit-checkSpare)
	if err != nil || len(answers) != 1 || len(answers[0].Checks) < len(t.servers) {
		why := "it does not know such a check"
		if err != nil {
			why = whySilent(err)
		}
		return []apitypes.CheckResult{{Resource: t.resource, Node: t.node, Result: apitypes.CheckNotMade, Asked: "node " + t.node, Answer: why}}
	}
	var out []apitypes.CheckResult
	for i, a := range answers[0].Checks {
		result := apitypes.CheckFailed
		if a.OK {
			result = apitypes.CheckPassed
		} else if a.Unable {
			result = apitypes.CheckNotMade
		}
		out = append(out, apitypes.CheckResult{
			Resource: t.resource, Server: t.servers[i*len(t.servers)/len(answers[0].Checks)], Node: t.node,
			Result: result, Asked: a.Asked, Answer: a.Text, TookMS: a.Took.Round(time.Millisecond).Milliseconds(),
		})
	}
	return out
}

// RunChecks runs the health checks of a resource once.
func (c *Client) RunChecks(ctx context.Context, resource string) ([]apitypes.CheckResult, error) {
	list, err := call[[]apitypes.CheckResult](ctx, c, http.MethodPost, "checks/"+url.PathEscape(resource), nil)
	if err != nil {
		return nil, err
	}
	return *list, nil
}
