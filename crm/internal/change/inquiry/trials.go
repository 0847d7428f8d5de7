package inquiry

import (
	"cmp"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/agents/balance"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/change/precheck"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/check"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// Trial has one node run health checks once. The results change nothing in the cluster.
type Trial struct {
	resource, node, checks string
	checked                string   // the node of the checked instance, which a peer may check
	servers                []string // one for each target
	targets                []check.Target
	stored                 string // in place of checks: the result of a tracked script that may take too long to wait for
}

// Try returns the results of some trials.
func (a *Answers) Try(trials []Trial) []apitypes.CheckResult {
	all := []apitypes.CheckResult{}
	for _, t := range trials {
		if t.checks != "" {
			all = append(all, a.try(t)...)
		} else if t.stored != "" {
			result := map[string]string{check.Passes: apitypes.CheckPassed, check.Fails: apitypes.CheckFailed}[t.stored]
			all = append(all, apitypes.CheckResult{Resource: t.resource, Node: t.node, Result: cmp.Or(result, apitypes.CheckNotMade), Asked: "its stored result", Answer: t.stored})
		}
	}
	return all
}

// Failures are the results of some trials that failed.
func (a *Answers) Failures(trials []Trial) []apitypes.CheckResult {
	return slices.DeleteFunc(a.Try(trials), func(r apitypes.CheckResult) bool { return r.Result != apitypes.CheckFailed })
}

// TrialsOn are the checks of a resource's parts on some members, as far as the parts run there.
func TrialsOn(st *state.State, scripts map[string]map[string]precheck.Script, resource string, nodes ...string) (trials []Trial) {
	for _, name := range mapkeys.Sorted(state.Descendants(state.FindResource(st.Config.Policy, resource))) {
		if len(st.Instances(name)) > 0 {
			trials = append(trials, ResourceTrials(st, state.FindResource(st.Config.Policy, name), scripts[name], "")...)
		}
	}
	return slices.DeleteFunc(trials, func(t Trial) bool { return !slices.Contains(nodes, t.checked) })
}

// ResourceTrials are the checks of a primitive on each node that runs it, or on self if none does. A tracked
// script, of which scripts has one for each node, is run too, in place of a check that only reads its result.
func ResourceTrials(st *state.State, r *policy.Resource, scripts map[string]precheck.Script, self string) []Trial {
	on := precheck.ChecksOn(st, r)
	if len(st.Instances(r.ID)) == 0 {
		for _, op := range r.Operations.List {
			if op.Check() != "" && op.Role() == "" {
				on[self] = append(on[self], op)
			}
		}
	}
	var trials []Trial
	add := func(node, runner, checks, stored string) {
		trials = append(trials, Trial{resource: r.ID, node: runner, checked: node, checks: checks, stored: stored, servers: []string{""}, targets: []check.Target{{}}})
	}
	running := st.Instances(r.ID)
	for _, node := range mapkeys.Sorted(scripts) {
		if _, runs := running[node]; runs {
			add(node, node, scripts[node].Trial(), cmp.Or(st.Nodes[node].Attributes[r.ID], "none"))
		} else if len(running) == 0 && node == self {
			add(node, node, scripts[node].Trial(), "none")
		}
	}
	for _, node := range mapkeys.Sorted(on) {
		for _, op := range on[node] {
			if !scripts[node].ReportedBy(op.Check()) {
				add(node, precheck.Runner(st, op, node), op.Check(), "")
			}
		}
	}
	return trials
}

func (a *Answers) try(t Trial) []apitypes.CheckResult {
	question := precheck.Trial(t.resource, t.checks, t.targets...)
	answer := a.Ask(Question{Node: t.node, Checks: []precheck.Question{question}, Limit: LongLimit})
	answers, err := answer.Checks, answer.Err
	if err != nil || len(answers) != 1 || len(answers[0].Checks) < len(t.servers) {
		why := "the node does not recognize this check"
		if err != nil {
			why = apitypes.WhySilent(err)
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

// ServerTrial has a node put the checks of a virtual server to some of its servers.
func ServerTrial(resource, node string, service balance.Service, servers []balance.Server) Trial {
	t := Trial{resource: resource, node: node, checks: check.Text(service.TrialChecks(servers)...)}
	for _, server := range servers {
		t.servers, t.targets = append(t.servers, server.Name), append(t.targets, service.Target(server))
	}
	return t
}
