package precheck

import (
	"context"
	"maps"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/check"
	"github.com/holdfast-ha/holdfast/policy"
)

// A mistyped health check fails, and the cluster would restart a healthy service for it. So a
// check that a change brings is tried where its resource runs.
//
// Invariant: a change that only adds or alters checks is refused if one of them fails, unless
// forced.

// runsChecks stands in a question in place of an agent.
var runsChecks = agents.Spec{Class: "check", Type: "run"}

// Trial asks a node to run checks once against each target, all at the same time. The answers
// are in [Answer.Checks], ordered by target and then by check.
func Trial(resource, checks string, targets ...check.Target) Question {
	var list []string
	for _, t := range targets {
		list = append(list, net.JoinHostPort(t.Host, strconv.Itoa(t.Port)))
	}
	return Question{Resource: resource, Agent: runsChecks, Params: map[string]string{"checks": checks, "targets": strings.Join(list, " ")}}
}

// tryChecks answers a Trial.
func tryChecks(ctx context.Context, q Question) Answer {
	checks, err := check.Parse(q.Params["checks"])
	if err != nil {
		return Answer{Status: agents.Done, Code: agents.ErrConfigured, Reason: err.Error()}
	}
	targets := strings.Fields(q.Params["targets"])
	answers := make([]check.Answer, len(targets)*len(checks))
	var asked sync.WaitGroup
	for i := range answers {
		host, text, _ := net.SplitHostPort(targets[i/len(checks)])
		port, _ := strconv.Atoi(text)
		asked.Go(func() { answers[i] = checks[i%len(checks)].Run(ctx, check.Target{Host: host, Port: port}) })
	}
	asked.Wait()
	return Answer{Checks: answers}
}

// ChecksOn returns, by node, the checks of a primitive that apply where it runs now, in the role
// that it has there.
func ChecksOn(st *state.State, r *policy.Resource) map[string][]policy.Op {
	out := map[string][]policy.Op{}
	if !slices.ContainsFunc(r.Operations.List, func(op policy.Op) bool { return op.Check() != "" }) {
		return out
	}
	for node, promoted := range st.Instances(r.ID) {
		for _, op := range r.Operations.List {
			if op.Check() != "" && promoted == (op.Role() == string(policy.RolePromoted)) {
				out[node] = append(out[node], op)
			}
		}
	}
	return out
}

// trial is a new check that is tried on one node.
type trial struct {
	resource, node string
	op             policy.Op
	answer         *check.Answer
}

// tryNewChecks asks about the checks that after has and before has not.
func (r *Round) tryNewChecks(before, after *policy.Config) {
	known := map[[3]string]bool{}
	state.EachResource(before, func(res *policy.Resource) {
		for _, op := range res.Operations.List {
			if op.Check() != "" {
				known[[3]string{res.ID, op.Role(), op.Check()}] = true
			}
		}
	})
	state.EachResource(after, func(res *policy.Resource) {
		on := ChecksOn(r.state, res)
		for _, node := range slices.Sorted(maps.Keys(on)) {
			for _, op := range on[node] {
				if !known[[3]string{res.ID, op.Role(), op.Check()}] {
					r.trials = append(r.trials, trial{resource: res.ID, node: node, op: op})
					r.Questions[node] = append(r.Questions[node], Trial(res.ID, op.Check(), check.Target{}))
				}
			}
		}
	})
}

func (r *Round) takeTrial(node string, q Question, a Answer) {
	if t := r.sorryTrials[q.Resource]; t != nil {
		t.take(a)
	}
	if t := r.serverTrialOf(q.Resource); t != nil {
		t.answers = a.Checks
	}
	if resource, ok := strings.CutSuffix(q.Resource, fromBackup); ok {
		r.serverTrialOf(resource).backups[node] = a.Checks
	}
	for i, t := range r.trials {
		if t.node == node && t.resource == q.Resource && t.op.Check() == q.Params["checks"] && len(a.Checks) == 1 {
			r.trials[i].answer = &a.Checks[0]
		}
	}
}

// failedTrials tells of the new checks that did not pass. If the change touches resources other
// than virtual servers, it may be what makes them pass, so they are only warned of.
func (r *Round) failedTrials() []Finding {
	var out []Finding
	for _, t := range r.trials {
		if t.answer == nil || t.answer.OK {
			continue
		}
		f := Finding{Resource: t.resource, Nodes: []string{t.node}, Text: t.answer.String() + "; " + t.resource + " would count as failed", check: t.op.Pos}
		if t.answer.Unable {
			f.Text = t.answer.String() + "; " + t.resource + " would go unchecked"
		}
		if !slices.ContainsFunc(r.order, func(name string) bool { return r.cases[name].Agent.Type != state.VirtualServerType }) {
			f.Weight = Lack
		}
		out = append(out, f)
	}
	return out
}
