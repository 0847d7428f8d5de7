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
	Meaning: "The cluster may not stop the resource now, or could not start it again. An accepted restart would come later, by surprise.",
	Remedy:  "End what the message names, and try again.",
	Judge: func(c *guard.Case) {
		name, parts := c.Resource, state.Descendants(state.FindResource(c.From.Config.Policy, c.Resource))
		for _, node := range mapkeys.Sorted(c.From.Nodes) {
			if c.From.Nodes[node].Phase == state.PhaseMember && (len(c.Nodes) == 0 || node == c.Nodes[0]) && lookup.CannotRestartOn(c.From, name, node) {
				c.Report(name, node, "%s is not restarted, as its last monitor on %s said: %s; try again when 'crm status' no longer warns of that", name, node, lookup.DegradedOn(c.From, name, node))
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
			c.Report(name, "", "%s can not be restarted now: %s", name, strings.Join(held, "; "))
		case !stops:
			c.Report(name, "", "%s can not be stopped now: see 'crm explain %[1]s'", name)
		case stuck >= 0:
			c.Report(name, "", "%s would not start again now, so it is not stopped: %s", name, blocked[stuck].Reasons[0].Text)
		}
	},
}

// StartHeldBack finds a stop or demotion whose undoing is held back.
var StartHeldBack = guard.Rule{
	Code: "start-held-back", Level: finding.NeedsForce, Refuses: guard.Evict | guard.Move | guard.Apply | guard.Leave | guard.Restart, Later: true,
	Meaning: "The change stops or demotes a service whose next start or promotion would wait: for a fencing that fails, a fence device, or a disk that is mounted by hand.",
	Remedy:  "Mend what the start waits for, then repeat the change.",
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
	Meaning: "The resource stays stopped in the plan because its starts have failed. The cluster tries them again, and cannot know whether their cause is mended.",
	Remedy:  "To keep it stopped: 'crm resource stop'.",
	Judge: func(c *guard.Case) {
		retried := decide.RetriedOn(c.After.Plan, c.To)
		for _, m := range c.Moves {
			if nodes := retried[m.Resource]; len(nodes) > 0 {
				c.Report(m.Resource, "", "%s may come back by itself: its start has failed on %s, and is tried again when it runs nowhere", m.Resource, strings.Join(nodes, ", "))
			}
		}
	},
}

// MemberStaysStopped names the members that a start of their group or clone does not reach.
var MemberStaysStopped = guard.Rule{
	Code: "member-stays-stopped", Level: finding.Note, On: guard.Start, Lists: guard.Always,
	Meaning: "A group or clone is started, but the configuration keeps one of its members stopped.",
	Remedy:  "'crm resource start MEMBER' starts it.",
	Judge: func(c *guard.Case) {
		state.EachResource(&policy.Config{Resources: state.FindResource(c.To.Config.Policy, c.Resource).Children}, func(member *policy.Resource) {
			if c.To.Settings.Resources[member.ID].TargetRole == "" && state.StoppedByText(c.To.Config.Policy, member) {
				c.Report(member.ID, "", "%s stays stopped by its own target-role: 'crm resource start %[1]s' starts it", member.ID)
			}
		})
	},
}
