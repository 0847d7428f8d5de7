package rules

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/change/guard"
	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/explain"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/health"
	"github.com/holdfast-ha/holdfast/crm/internal/service/db"
	"github.com/holdfast-ha/holdfast/crm/internal/service/nodetest"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// MoveImpossible refuses a move that would not arrive.
var MoveImpossible = guard.Rule{
	Code: "move-impossible", Level: finding.Refuse, On: guard.Move, Kind: apitypes.NotApplicable,
	Meaning: "The resource, or its promoted role, cannot move to the requested node.",
	Remedy:  "The message gives the reason; 'crm explain RESOURCE NODE' shows the details.",
	Judge: func(c *guard.Case) {
		name, node := c.Resource, c.Nodes[0]
		switch placed := c.After.Plan.Placement; {
		case slices.Contains(lookup.Homes(c.From, placed, name), node):
		case lookup.CloneOf(c.From.Config.Policy, name) != "" && slices.Contains(lookup.ActiveNodes(c.From, placed, name), node):
			c.Report(name, node, "%s cannot be promoted on %s: %s", name, node, whyNotPromoted(c.From, name, node))
		default:
			c.Report(name, node, "%s", whyNotMoved(c, name, node))
		}
	},
}

func whyNotPromoted(st *state.State, clone, node string) string {
	if why := decide.PassedOver(st, clone, node); len(why) > 0 {
		return why[0].Text
	}
	why := db.WhoMayTakeOver(st, clone, node)
	if why == "" {
		return fmt.Sprintf("see 'crm explain %s %s', or run 'crm resource move %[1]s' to let the cluster choose a node", clone, node)
	}
	if degraded := lookup.DegradedOn(st, clone, node); degraded != "" {
		return "it is degraded there: " + degraded
	}
	return why
}

func whyNotMoved(c *guard.Case, name, node string) string {
	for _, r := range c.To.Settings.Rules {
		if r.Pins(name) && r.InForce(c.Now) && slices.Contains(lookup.Homes(c.From, c.After.Plan.Placement, name), r.Node) {
			return fmt.Sprintf("%s cannot move to %s, because it prefers %s with the score INFINITY: remove the preference with 'crm resource clear %[1]s %[3]s'", name, node, r.Node)
		}
	}
	if fails := nodetest.Barred(c.From, decide.Related(c.From, name))[node]; fails != "" {
		return fmt.Sprintf("%s cannot move to %s: %s; fix the failing service on that node", name, node, fails)
	}
	why := explain.WhyNot(c.From, c.Cluster, c.After, name, node, c.Now)
	if leader := lookup.FollowsPromoted(c.From.Config.Policy, name); leader != "" && !slices.Contains(lookup.Homes(c.From, c.Running, leader), node) {
		why += "; " + moveTheRole(leader, node)
	}
	return fmt.Sprintf("%s cannot move to %s: %s", name, node, why)
}

func moveTheRole(clone, node string) string {
	return fmt.Sprintf("it must run where %s is promoted; to move both resources, run 'crm resource move %[1]s %s'", clone, node)
}

// MoveReturns finds a move that would be undone as soon as it has arrived.
var MoveReturns = guard.Rule{
	Code: "move-returns", Level: finding.NeedsForce, On: guard.Move,
	Meaning: "The resource would move back immediately, and be interrupted twice. Its preference for another node is higher than its stickiness, and a move does not create a permanent constraint.",
	Remedy:  "Set the preferred node with 'crm resource prefer', or set resource-stickiness.",
	Judge: func(c *guard.Case) {
		name, node := c.Resource, c.Nodes[0]
		arrives := slices.Contains(lookup.Homes(c.From, c.After.Plan.Placement, name), node)
		if !arrives || lookup.CloneOf(c.From.Config.Policy, name) != "" { // a clone's agents have a say, too, once it has moved
			return
		}
		then, err := c.Decide(c.Outcome())
		if err != nil {
			return
		}
		back := lookup.Homes(c.From, then.Plan.Placement, name)
		switch leader := lookup.FollowsPromoted(c.From.Config.Policy, name); {
		case len(back) == 0 || slices.Contains(back, node):
		case leader != "":
			c.Report(name, node, "%s would go back to %s: %s", name, strings.Join(back, ", "), moveTheRole(leader, node))
		default:
			c.Report(name, node, "%s would go back to %s: %s", name, strings.Join(back, ", "), cmp.Or(earlierPreference(c, back[0]), whyBack(then, name, back[0], node)))
		}
	},
}

// whyBack is the reason for which a decision takes a resource from the node of its move to another one.
func whyBack(d *decide.Decision, name, back, node string) string {
	why := back + " scores better than " + node
	if x, err := policy.Explain(d.Input, name, back); err == nil && len(x.Nodes) == 1 && len(x.Nodes[0].Why) > 0 {
		why = x.Nodes[0].Why[0].Text
	}
	return fmt.Sprintf("%s; see 'crm explain %s'", why, name)
}

// earlierPreference says how to end a preference that an operator gave the case's resource for a node, or is "".
func earlierPreference(c *guard.Case, node string) string {
	for _, r := range c.To.Settings.Rules {
		if r.Resource == c.Resource && r.Node == node && static.Score(r.Score) > 0 && r.InForce(c.Now) {
			return fmt.Sprintf("an earlier 'crm resource prefer' gave %s the score %s; to undo that, run 'crm resource clear %s %[1]s'", node, r.Score, c.Resource)
		}
	}
	return ""
}

// SecondCopy finds a command whose probes would find a copy that was started by hand.
var SecondCopy = guard.Rule{
	Code: "second-copy", Level: finding.NeedsForce, On: guard.Move | guard.Refresh,
	Meaning: "A copy of the resource is running outside the cluster's control. After this command, the cluster would find the resource active on two nodes. By default it then stops both copies and starts the resource again.",
	Remedy:  "First stop the copy that runs outside the cluster's control. The message shows how.",
	Judge: func(c *guard.Case) {
		if c.Verb == guard.Refresh {
			if why := health.FindsSecondCopy(c.From, c.Command.Cleanup); why != "" {
				c.Report(c.Resource, "", "%s; otherwise the cluster applies the multiple-active policy, which by default also restarts the managed copy", why)
			}
		} else if why := health.SecondCopies(c.From, c.Resource); why != "" {
			c.Report(c.Resource, "", "%s cannot move while a copy runs outside the cluster's control: %s; otherwise the cluster would stop or adopt that copy", c.Resource, why)
		}
	},
}

// PreferenceTooWeak tells of a preference that does not take its resource to the node.
var PreferenceTooWeak = guard.Rule{
	Code: "preference-too-weak", Level: finding.Note, On: guard.Prefer, Lists: guard.Notes,
	Meaning: "The preference is recorded, but the resource does not move. It has a higher score on another node, or cannot run on the preferred node.",
	Remedy:  "Run 'crm explain RESOURCE' to see the scores, and use --score to set a higher score.",
	Judge: func(c *guard.Case) {
		at := lookup.Homes(c.To, c.After.Plan.Placement, c.Resource)
		if !strings.HasPrefix(c.Command.AddRule.Score, "-") && len(at) == 1 && at[0] != c.Nodes[0] {
			remedy := fmt.Sprintf("'crm explain %s' shows the scores; use --score to set a different score", c.Resource)
			pinned := *c.Command.AddRule
			pinned.Score = static.Infinity
			if c.Home(c.With(c.To, state.Command{AddRule: &pinned}), c.Resource) != pinned.Node {
				remedy = fmt.Sprintf("it cannot move to %s regardless of the score; see 'crm explain %s %[1]s'", pinned.Node, c.Resource)
			}
			c.Report(c.Resource, at[0], "%s stays on %s for now: %s", c.Resource, at[0], cmp.Or(earlierPreference(c, at[0]), remedy))
		}
	},
}
