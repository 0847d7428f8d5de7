package precheck

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/service/track"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/check"
	"github.com/holdfast-ha/holdfast/policy"
)

// Script is a tracked script with the parameters that it has on one node.
type Script = track.Script

// Scripts returns all tracked scripts, by name and then by each node that may run it.
func Scripts(st *state.State, now time.Time) map[string]map[string]Script {
	tracks := false // other clusters are spared the evaluation of all parameters
	state.EachResource(st.Config.Policy, func(r *policy.Resource) {
		_, is := track.Of(r)
		tracks = tracks || is
	})
	if !tracks {
		return nil
	}
	out := map[string]map[string]Script{}
	for a := range policy.Validations(st.InputWithoutHistories(now)) {
		name := state.BaseName(a.Resource)
		if script, _ := track.Read(name, specOf(a), a.Params); script.Attribute == name {
			if out[name] == nil {
				out[name] = map[string]Script{}
			}
			out[name][a.Node] = script
		}
	}
	return out
}

// lacksTrackedScript finds the program or user of a tracked script missing. Its resource would start, report a
// failure, and so take the addresses off this node.
func (m Machine) lacksTrackedScript(resource string, agent agents.Spec, params map[string]string) (a Answer, found bool) {
	if script, _ := track.Read(state.BaseName(resource), agent, params); script.Kind != "" {
		if err := script.WithSecrets(m.Secret).Lacks(); err != nil {
			return Answer{Status: agents.Done, Code: agents.ErrInstalled, Lasting: true, Reason: "the tracked script cannot be run, and would count as failed: " + err.Error()}, true
		}
	}
	return Answer{}, false
}

// A mistyped tracked script fails on all nodes, and the addresses that need it stop. Those that only prefer it
// may go to a node that does not serve. So a script that a change brings is tried, if something runs that goes by it.
//
// Invariant: a change that only adds or alters tracked scripts and virtual servers is refused if such a script passes on no
// node, unless forced.

// scriptTrial is a tracked script that the change brings.
type scriptTrial struct {
	script   Script
	needer   string                  // the resource that goes by it
	on       string                  // the node that runs the needer
	weighted bool                    // the needer only prefers the nodes that pass
	answers  map[string]check.Answer // by node
}

// tryTrackedScripts asks the nodes to run their changed scripts. known has the old parameters of a resource on a node.
func (r *Round) tryTrackedScripts(before, after *policy.Config, known func(resource, node string) map[string]string) {
	for _, name := range r.CaseOrder {
		c := r.Cases[name]
		script, _ := track.Read(name, c.Agent, c.Params)
		if script.Attribute != name {
			continue
		}
		t := &scriptTrial{script: script, answers: map[string]check.Answer{}}
		if t.needer, t.on = r.runningNeeder(before, after, name, false); t.needer == "" {
			t.weighted = true
			t.needer, t.on = r.runningNeeder(before, after, name, true)
		}
		if t.needer == "" {
			continue
		}
		for node, questions := range r.Questions {
			i := slices.IndexFunc(questions, func(q Question) bool { return q.Agent == c.Agent && state.BaseName(q.Resource) == name })
			if i < 0 {
				continue
			}
			now, _ := track.Read(name, c.Agent, questions[i].Params)
			old, _ := track.Read(name, c.Agent, known(questions[i].Resource, node))
			if trial := now.Trial(); trial != "" && trial != old.Trial() {
				r.Ask(node, Trial(name, trial, check.Target{}), func(a Answer) {
					if len(a.Checks) == 1 {
						t.answers[node] = a.Checks[0]
					}
				})
			}
		}
		r.Judge(func() finding.List { return r.failedScript(t) })
	}
}

// runningNeeder is a resource that runs now, and may run only where the tracker's script passes, with its node.
// With weighted it is one that prefers such nodes.
func (r *Round) runningNeeder(before, after *policy.Config, tracker string, weighted bool) (resource, node string) {
	operation := map[bool]string{false: "ne", true: "eq"}[weighted]
	needs := func(rule policy.Rule) bool {
		counts := weighted && !strings.HasPrefix(rule.Score, "-") || !weighted && rule.Score == "-INFINITY"
		return counts && slices.ContainsFunc(rule.Conditions, func(c policy.Condition) bool {
			return c.Attribute != nil && c.Attribute.Attribute == tracker && c.Attribute.Operation == operation && c.Attribute.Value == check.Passes
		})
	}
	for _, k := range after.Constraints {
		if l := k.Location; l != nil && slices.ContainsFunc(l.Rules, needs) {
			for _, part := range slices.Sorted(maps.Keys(state.Descendants(state.FindResource(before, l.Resource)))) {
				for node := range r.State.Instances(part) {
					return l.Resource, node
				}
			}
		}
	}
	return "", ""
}

// failedScript tells of a script that failed where its needer runs.
func (r *Round) failedScript(t *scriptTrial) finding.List {
	there, answered := t.answers[t.on]
	if !answered || there.OK || there.Unable { // a script that is missing is told as such
		return nil
	}
	failing := slices.DeleteFunc(slices.Collect(maps.Keys(t.answers)), func(node string) bool { return t.answers[node].OK })
	f := finding.Finding{Code: ScriptFails, Level: finding.Warn, Resource: t.script.Attribute, Object: t.script.Parameter, Text: there.String() + "; " + t.needer}
	nowhere := len(failing) == len(r.Places[f.Resource])
	switch {
	case t.weighted && nowhere:
		f.Text += " would run on its preferred node, even if the service there is down"
	case t.weighted:
		f.Text += " may leave " + t.on
	case nowhere:
		f.Text += " would stop on " + t.on + ", and could not run on any other node"
	default:
		f.Text += " would leave " + t.on
	}
	isScript := func(c *Case) bool {
		_, is := track.Read(c.Resource, c.Agent, c.Params)
		return is
	}
	if nowhere && r.onlyChanges(isScript) {
		f.Level = finding.NeedsForce
	}
	return finding.List{OnNodes(failing, f)}
}
