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
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/check"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/policy"
)

// A mistyped health check fails, and the cluster would restart a healthy service for it. So a
// check that a change brings is tried where its resource runs.
//
// Invariant: a change that only adds or alters checks is refused if one of them fails, unless
// forced.

// Trial asks a node to run checks once against each target, all at the same time. The answers
// are in [Answer.Checks], ordered by target and then by check.
func Trial(resource, checks string, targets ...check.Target) Question {
	list := lists.Map(targets, func(t check.Target) string { return net.JoinHostPort(t.Host, strconv.Itoa(t.Port)) })
	return AskTrial.About(resource, "checks", checks, "targets", strings.Join(list, " "))
}

// runChecks answers a Trial.
func (m Machine) runChecks(ctx context.Context, q Question) Answer {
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
		asked.Go(func() {
			answers[i] = checks[i%len(checks)].WithSecrets(m.Secret).Run(ctx, check.Target{Host: host, Port: port})
		})
	}
	asked.Wait()
	return Answer{Checks: answers}
}

// ChecksOn returns, by node, the checks of a primitive that apply where it runs now, in the role that it has there.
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

// Runner returns the node that runs a check of the instance on a node.
func Runner(st *state.State, op policy.Op, node string) string {
	if FromPeer(op) {
		return append(st.OthersAtWork(node), node)[0]
	}
	return node
}

// FromPeer reports whether an operation is a check that another node runs.
func FromPeer(op policy.Op) bool {
	checks, _ := check.Parse(op.Check())
	return len(checks) == 1 && checks[0].FromPeer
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
		on := ChecksOn(r.State, res)
		for _, node := range slices.Sorted(maps.Keys(on)) {
			for _, op := range on[node] {
				if !known[[3]string{res.ID, op.Role(), op.Check()}] {
					r.tryCheck(res.ID, Runner(r.State, op, node), op)
				}
			}
		}
	})
}

// Try has a node run one check. If that does not pass, failed makes the finding.
func (r *Round) Try(node string, q Question, failed func(check.Answer) finding.Finding) {
	var answers []check.Answer
	r.Ask(node, q, func(a Answer) { answers = a.Checks })
	r.Judge(func() finding.List {
		if len(answers) != 1 || answers[0].OK {
			return nil
		}
		return finding.List{OnNodes([]string{node}, failed(answers[0]))}
	})
}

func (r *Round) tryCheck(resource, node string, op policy.Op) {
	r.Try(node, Trial(resource, op.Check(), check.Target{}), func(a check.Answer) finding.Finding {
		f := finding.Finding{Code: CheckFails, Level: finding.Warn, Resource: resource, At: op.Pos, Text: a.String() + "; " + resource + " would count as failed"}
		if a.Unable {
			f.Text = a.String() + "; " + resource + " would go unchecked"
		}
		if r.onlyChanges(nil) {
			f.Level = finding.NeedsForce
		}
		return f
	})
}
