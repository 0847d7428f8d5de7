package rules

import (
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/change/guard"
	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/explain"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// RestartImpossible refuses a restart that cannot be carried out now.
var RestartImpossible = guard.Rule{
	Code: "restart-impossible", Level: finding.Refuse, On: guard.Restart, Kind: apitypes.NotApplicable,
	Meaning: "The resource cannot be restarted now, because its stop or its next start is blocked. If the request were accepted, the restart would happen later, at an unexpected time.",
	Remedy:  "Resolve the condition in the message, and try again.",
	Judge: func(c *guard.Case) {
		name, parts := c.Resource, state.Descendants(state.FindResource(c.From.Config.Policy, c.Resource))
		for _, node := range mapkeys.Sorted(c.From.Nodes) {
			if c.From.Nodes[node].Phase == state.PhaseMember && (len(c.Nodes) == 0 || node == c.Nodes[0]) && lookup.CannotRestartOn(c.From, name, node) {
				c.Report(name, node, "%s is not restarted, because its last monitor on %s reported: %s; try again when 'crm status' no longer shows this warning", name, node, lookup.DegradedOn(c.From, name, node))
				return
			}
		}
		stops := slices.ContainsFunc(c.First.Plan.Actions, func(a policy.Action) bool {
			return a.Kind == policy.ResourceAction && a.Task == policy.TaskStop && parts[state.BaseName(a.Resource)]
		})
		blocked := lookup.Blocked(c.First)
		stuck := slices.IndexFunc(blocked, func(b policy.Blocked) bool { return parts[state.BaseName(b.Resource)] && len(b.Reasons) > 0 })
		switch held := explain.Held(c.From, c.Before, name, "", c.Now); {
		case len(held) > 0:
			c.Report(name, "", "%s cannot be restarted now: %s", name, strings.Join(held, "; "))
		case !stops:
			c.Report(name, "", "%s cannot be stopped now: see 'crm explain %[1]s'", name)
		case stuck >= 0:
			c.Report(name, "", "%s was not stopped, because it could not be started again now: %s", name, blocked[stuck].Reasons[0].Text)
		}
	},
}

// StartHeldBack finds a stop or demotion whose undoing is held back.
var StartHeldBack = guard.Rule{
	Code: "start-held-back", Level: finding.NeedsForce, Refuses: guard.Evict | guard.Move | guard.Apply | guard.Leave | guard.Restart, Later: true,
	Meaning: "The change stops or demotes a service whose next start or promotion would be blocked by failed fencing, a fence device, or a manually mounted disk.",
	Remedy:  "Fix the problem that blocks the start, then repeat the change.",
	Judge: func(c *guard.Case) {
		waiting := lookup.BehindFailedFencing(c.To, c.After)
		held := slices.Clone(c.After.Gated)
		for _, id := range mapkeys.Sorted(waiting) {
			held = append(held, waiting[id])
		}
		if len(held) == 0 {
			return
		}
		ended, removed := interrupted(c, waiting)
		for _, b := range held {
			if name := state.BaseName(b.Resource); ended[b.Task+" "+b.Resource] || ended[b.Task+" "+name] {
				c.Report(name, b.Node, "%s would be interrupted, and could not %s again: %s", name, b.Task, b.Reasons[0].Text)
			}
		}
		for _, b := range c.After.Gated { // a new resource with the agent of a removed one counts as renamed
			name := state.BaseName(b.Resource)
			if old := removed[agentOf(state.FindResource(c.To.Config.Policy, name))]; old != "" && state.FindResource(c.From.Config.Policy, name) == nil {
				c.Report(name, b.Node, "%s would stop, and %s could not start: %s", old, name, b.Reasons[0].Text)
			}
		}
	},
}

// interrupted returns the starts and promotions that would undo what a change ends, as "start web", and the
// resources that it removes, by their agents.
func interrupted(c *guard.Case, waiting map[string]policy.Blocked) (ended map[string]bool, removed map[string]string) {
	ended, removed = map[string]bool{}, map[string]string{}
	for _, a := range c.Actions {
		name := state.BaseName(a.Resource)
		switch _, waits := waiting[a.ID]; {
		case waits:
		case a.Task == policy.TaskStop:
			ended[policy.TaskStart+" "+a.Resource] = true
			if state.FindResource(c.To.Config.Policy, name) == nil {
				removed[agentOf(state.FindResource(c.From.Config.Policy, name))] = name
			}
		case a.Task == policy.TaskDemote:
			ended[policy.TaskPromote+" "+name] = true
		}
	}
	return ended, removed
}

func agentOf(r *policy.Resource) string {
	if r == nil {
		return ""
	}
	return r.Class + ":" + r.Provider + ":" + r.Type
}

// StartRetried tells of what a change leaves stopped while nodes are barred by its failed starts.
var StartRetried = guard.Rule{
	Code: "start-retried", Level: finding.Note, Lists: guard.Doubts,
	Meaning: "The plan shows the resource as stopped because it failed to start. The cluster will retry, and cannot know whether the cause has been fixed.",
	Remedy:  "To keep the resource stopped, run 'crm resource stop'.",
	Judge: func(c *guard.Case) {
		retried := decide.RetriedOn(c.After.Plan, c.To)
		for _, m := range c.Moves {
			if nodes := retried[m.Resource]; len(nodes) > 0 {
				c.Report(m.Resource, "", "%s may start again automatically: it failed to start on %s, and the cluster retries until it is running", m.Resource, strings.Join(nodes, ", "))
			}
		}
	},
}

// MemberStaysStopped names the members that a start of their group or clone does not reach.
var MemberStaysStopped = guard.Rule{
	Code: "member-stays-stopped", Level: finding.Note, On: guard.Start, Lists: guard.Always,
	Meaning: "A group or clone is started, but the configuration keeps one of its members stopped.",
	Remedy:  "Start the member with 'crm resource start MEMBER'.",
	Judge: func(c *guard.Case) {
		state.EachResource(&policy.Config{Resources: state.FindResource(c.To.Config.Policy, c.Resource).Children}, func(member *policy.Resource) {
			if c.To.Settings.Resources[member.ID].TargetRole == "" && state.StoppedByText(c.To.Config.Policy, member) {
				c.Report(member.ID, "", "%s stays stopped because of its own target-role: start it with 'crm resource start %[1]s'", member.ID)
			}
		})
	},
}
