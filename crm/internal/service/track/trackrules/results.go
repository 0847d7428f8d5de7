package trackrules

import (
	"slices"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/change/guard"
	"github.com/holdfast-ha/holdfast/crm/internal/change/inquiry"
	"github.com/holdfast-ha/holdfast/crm/internal/change/precheck"
	"github.com/holdfast-ha/holdfast/crm/internal/change/preview"
	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/language/lint"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/internal/service/nodetest"
	"github.com/holdfast-ha/holdfast/crm/internal/service/track"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/check"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/internal/trait"
	"github.com/holdfast-ha/holdfast/policy"
)

// TargetFailsTest goes by the stored results.
var TargetFailsTest = guard.Rule{
	Code: "target-fails-test", Level: finding.NeedsForce, Refuses: guard.Evict | guard.Move | guard.Apply | guard.Leave | guard.Stop, Lists: guard.Doubts, Later: true,
	Meaning: "A resource would move to a node where its tracked health script is failing. The script passes on the current node.",
	Remedy:  "Fix the service on that node first.",
	Judge: func(c *guard.Case) {
		for _, st := range slices.Compact([]*state.State{c.To, c.From}) { // also by a test that the change removes
			for _, t := range nodetest.All(st.Config.Policy) {
				failing, parts := t.Failing(st), state.Descendants(state.FindResource(st.Config.Policy, t.Resource))
				fails := func(p policy.Placement) bool { return failing[p.Node] != "" }
				for _, m := range c.Moves {
					if at := slices.IndexFunc(m.To, fails); at >= 0 && parts[m.Resource] && len(m.From) > 0 && !slices.ContainsFunc(m.From, fails) {
						c.Report(t.Resource, m.To[at].Node, "%s may not work on %s: %s", t.Resource, m.To[at].Node, failing[m.To[at].Node])
					}
				}
			}
			if c.Verb != guard.Apply {
				return
			}
		}
	},
}

// FailsOnArrival runs the tests once. In a rolling update the node that was just worked on still counts as passing.
var FailsOnArrival = guard.Rule{
	Code: "fails-on-arrival", Level: finding.NeedsForce, Refuses: guard.Evict | guard.Move | guard.Apply | guard.Leave | guard.Readmit | guard.Cleanup, Later: true,
	Meaning: "A resource would move to a node where its tracked script, or the check of a clone that it needs, is failing now. The cluster has not recorded that failure yet.",
	Remedy:  "Wait until the service works on that node.",
	Judge: func(c *guard.Case) {
		all := handovers(c.To.Config.Policy, lookup.Movements(c.Running, c.After.Plan.Placement))
		if len(all) == 0 {
			return
		}
		scripts := precheck.Scripts(c.From, c.Now) // only what is in force is run
		failures := func(resource, node string) []apitypes.CheckResult {
			return c.Answers.Failures(inquiry.TrialsOn(c.From, scripts, resource, node))
		}
		for _, h := range all { // the old node last: leaving a hung service must not wait for its check
			if there := failures(h.needs, h.to); len(there) > 0 && len(failures(h.needs, h.from)) == 0 {
				c.Report(h.resource, h.to, "%s may not work on %s: %s fails there now: %s", h.resource, h.to, there[0].Resource, inquiry.Discreet(c.From, there[0].Answer))
			}
		}
	},
}

// handover is the move of a resource that depends on a test or clone, which runs on both nodes.
type handover struct{ resource, needs, from, to string }

// handovers are those among some moves.
func handovers(c *policy.Config, moves []lookup.Movement) (out []handover) {
	if len(moves) == 0 {
		return nil
	}
	add := func(resource, needs string) {
		parts := state.Descendants(state.FindResource(c, resource))
		for _, m := range moves {
			if parts[m.Resource] && len(m.From) == 1 && len(m.To) == 1 && m.From[0].Node != m.To[0].Node {
				out = append(out, handover{resource, needs, m.From[0].Node, m.To[0].Node})
				return
			}
		}
	}
	tests, clones := nodetest.All(c), map[string]bool{}
	for _, top := range c.Resources {
		clones[top.ID] = top.Kind == policy.Clone
	}
	for _, t := range tests {
		add(t.Resource, t.Name)
		delete(clones, lookup.CloneOf(c, t.Name))
	}
	for _, tie := range state.Ties(c) {
		if clones[tie.With] && !tie.Apart {
			add(tie.Resource, tie.With)
		}
	}
	return out
}

// PreferenceOutweighs keeps the invariant that no preference ends the failover by a test, unless it is forced.
var PreferenceOutweighs = guard.Rule{
	Code: lint.ScriptOutweighed, Level: finding.NeedsForce, On: guard.Prefer,
	Judge: func(c *guard.Case) {
		if t, ok := Outweighed(c.World, c.From, c.To, c.Resource); ok {
			c.Report(t.Resource, c.Nodes[0], "with the score %s, %s would stay on a node that fails the test %s: give the test a higher score, or change 'prefers' in the configuration",
				c.Command.AddRule.Score, t.Resource, t.Name)
		}
	},
}

// Outweighed finds a test that moves a resource, or what is tied to it, in one state and no longer in another.
func Outweighed(w preview.World, from, to *state.State, resource string) (nodetest.Test, bool) {
	related := decide.Related(from, resource)
	for _, t := range nodetest.All(from.Config.Policy) {
		if !t.Forbids && related[t.Resource] && staysFailing(w, to, t) && !staysFailing(w, from, t) {
			return t, true
		}
	}
	return nodetest.Test{}, false
}

// staysFailing reports whether a resource would stay where its test fails, although a node that passes could run it.
func staysFailing(w preview.World, st *state.State, t nodetest.Test) bool {
	home := w.Home(st, t.Resource)
	if home == "" || slices.Contains(t.Exempt, home) {
		return false
	}
	for node := range st.Instances(t.Name) {
		st = w.With(st, state.Command{SetAttribute: &state.SetAttribute{Node: node, Name: t.Name, Value: t.Good, Delete: node == home}})
	}
	return w.Home(st, t.Resource) == home && w.Home(w.With(st, preview.Ban(t.Resource, home)), t.Resource) != ""
}

// TestStillCounts says that leaving a test alone does not pause it.
var TestStillCounts = guard.Rule{
	Code: "test-still-counts", Level: finding.Note, On: guard.Hold, Lists: guard.Notes,
	Meaning: "Putting a tracked health script into maintenance does not pause the script. Its results can still move or stop the resources that depend on it.",
	Remedy:  "Put the resources that depend on the script into maintenance instead.",
	Judge: func(c *guard.Case) {
		parts := state.Descendants(state.FindResource(c.From.Config.Policy, c.Resource))
		for _, k := range c.From.Config.Policy.Constraints {
			if k.Location == nil || k.Location.Resource == "" {
				continue
			}
			read := map[string][]string{}
			nodetest.NoteTested(read, k.Location.Rules...)
			if slices.ContainsFunc(mapkeys.Sorted(read), func(name string) bool { return parts[name] }) {
				c.Report(c.Resource, "", "%s keeps running, and its results still move or stop %s; to prevent this, run 'crm resource maintenance %[2]s on'", c.Resource, k.Location.Resource)
				return
			}
		}
	},
}

// FollowsTest tells what follows from the start or stop of a tracked script.
var FollowsTest = guard.Rule{
	Code: "follows-test", Level: finding.Note, On: guard.Start | guard.Stop, Lists: guard.Notes,
	Meaning: "The resource is a tracked script. Resources that track it move or stop depending on its results.",
	Remedy:  "'crm explain' shows the scores of those resources.",
	Judge: func(c *guard.Case) {
		parts := state.Descendants(state.FindResource(c.From.Config.Policy, c.Resource))
		runs := func(name string) bool { return len(lookup.ActiveNodes(c.From, c.Before.Plan.Placement, name)) > 0 }
		for _, t := range nodetest.All(c.From.Config.Policy) {
			switch {
			case !parts[t.Name]:
			case c.Verb == guard.Stop && t.Forbids && runs(t.Resource):
				c.Report(t.Resource, "", "%s also stops, because it may run only where this script passes; to undo this, run 'crm resource start %s'", t.Resource, c.Resource)
			case c.Verb == guard.Start && !t.Forbids && !runs(c.Resource):
				c.Report(c.Resource, "", "resources that track %s may move depending on its results, which may reset connections", c.Resource)
			}
		}
	},
}

// TestRestarts tells what the restart of an older import's shell loop does to a resource that needs its result. The plan
// does not show that the loop deletes its result. The agent "track" keeps it.
var TestRestarts = guard.Rule{
	Code: "test-restarts", Level: finding.Ask, On: guard.Apply | guard.Restart, Lists: guard.Notes,
	Meaning: "The change restarts a health script that was imported from keepalived by an earlier Holdfast version. Such scripts lose their result when they restart. Resources that depend on the script are stopped or moved until it passes again.",
	Remedy:  "Put the dependent resources into maintenance during the change. Scripts run by the built-in agent \"track\" avoid the problem, because they keep their result across a restart.",
	Judge: func(c *guard.Case) {
		config := c.To.Config.Policy
		for _, t := range nodetest.All(config) {
			script, _ := track.Of(state.FindResource(config, t.Name))
			if !t.Forbids || trait.NodeTest.Of(state.FindResource(config, t.Name)) || script.Initial != check.Fails && awaitsStart(config, t) {
				continue
			}
			managed := slices.DeleteFunc(slices.Clone(c.Running), func(p policy.Placement) bool { return p.Unmanaged })
			serving, testing := lookup.ActiveNodes(c.From, managed, t.Resource), lookup.ActiveNodes(c.To, c.After.Plan.Placement, t.Name)
			for _, a := range c.Actions {
				if a.Task == policy.TaskStop && state.BaseName(a.Resource) == t.Name && slices.Contains(serving, a.Node) && slices.Contains(testing, a.Node) {
					c.Report(t.Resource, a.Node, "%s is interrupted on %s until the script %s has restarted and passes; to prevent this, run 'crm resource maintenance %[1]s on'", t.Resource, a.Node, t.Name)
				}
			}
		}
	},
}

// awaitsStart reports whether an order holds the stop of a resource back until its test has started.
func awaitsStart(c *policy.Config, t nodetest.Test) bool {
	return slices.ContainsFunc(c.Constraints, func(k policy.Constraint) bool {
		o := k.Order
		return o != nil && lookup.CloneOf(c, o.First) == lookup.CloneOf(c, t.Name) && o.FirstAction != "stop" && o.Then == t.Resource && o.ThenAction == "stop"
	})
}
