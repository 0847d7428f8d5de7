package rules

import (
	"slices"

	"github.com/holdfast-ha/holdfast/crm/internal/change/guard"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/internal/service/db"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// PromotionDegraded finds a promotion of a degraded instance in the place of another one.
var PromotionDegraded = guard.Rule{
	Code: "promotion-degraded", Level: finding.NeedsForce, Refuses: guard.Evict | guard.Move, Lists: guard.Doubts,
	Meaning: "The promoted role would go to an instance that was degraded at its last monitor, so its promotion may fail.",
	Remedy:  "First fix the problem that 'crm status' reports for that instance.",
	Judge: func(c *guard.Case) {
		for _, m := range c.Moves {
			before := lookup.PromotedNodes(m.From)
			if slices.ContainsFunc(before, func(node string) bool { return db.TakesNoWrites(c.From, m.Resource, node) }) {
				continue // no working primary is given up, and its trouble degrades the replicas
			}
			for _, node := range lookup.PromotedNodes(m.To) {
				if why := lookup.DegradedOn(c.From, m.Resource, node); why != "" && (len(before) > 0 || c.Verb == guard.Move) && !slices.Contains(before, node) {
					c.Report(m.Resource, node, "%s was degraded on %s at its last monitor, so its promotion may fail: %s", m.Resource, node, why)
				}
			}
		}
	},
}

// PromotionUnnotified finds a promotion of an instance whose notification has failed.
var PromotionUnnotified = guard.Rule{
	Code: "promotion-after-failed-notification", Level: finding.NeedsForce, Lists: guard.Doubts,
	Meaning: "The change would promote a clone instance whose notify action failed. Many agents set up replication in that action, so the instance may be missing data.",
	Remedy:  "Fix the cause and restart the instance. If it has all data, run 'crm resource cleanup' or use -F.",
	Judge: func(c *guard.Case) {
		for _, m := range c.Moves {
			for _, node := range lookup.PromotedNodes(m.To) {
				n := c.To.Nodes[node]
				if n == nil || slices.Contains(lookup.PromotedNodes(m.From), node) {
					continue
				}
				for _, name := range mapkeys.Sorted(n.History) {
					if kind, _ := n.History[name].FailedNotification(); kind != "" && state.BaseName(name) == state.BaseName(m.Resource) {
						c.Report(m.Resource, node, "%s would be promoted on %s, where its %s notification failed, so it may lack data", m.Resource, node, kind)
					}
				}
			}
		}
	},
}

// PromotionUncertain tells of the promotions that follow a restart of the instance.
var PromotionUncertain = guard.Rule{
	Code: "promotion-uncertain", Level: finding.Note, Lists: guard.Doubts,
	Meaning: "The change restarts the promoted instance, and another node may be promoted instead. Most agents set a new promotion score at each start, so the plan cannot predict the node.",
	Remedy:  "Use 'crm resource move' to move the promoted role back afterwards.",
	Judge: func(c *guard.Case) {
		stopped := map[lookup.Arrival]bool{}
		for _, a := range c.Actions {
			switch at := (lookup.Arrival{Resource: state.BaseName(a.Resource), Node: a.Node}); {
			case a.Kind != policy.ResourceAction:
			case a.Task == policy.TaskStop:
				stopped[at] = true
			case a.Task == policy.TaskPromote && stopped[at]:
				c.Report(at.Resource, a.Node, "%s may be promoted on a node other than %s: its agent can change the scores when it restarts", at.Resource, a.Node)
			}
		}
	},
}

// FollowerUnmanaged finds what is left alone and cannot follow a change of the promoted node.
var FollowerUnmanaged = guard.Rule{
	Code: "follower-unmanaged", Level: finding.NeedsForce, Refuses: guard.Evict | guard.Move, Lists: guard.Doubts,
	Meaning: "The promoted role would move, but a related resource is unmanaged or in maintenance and cannot follow. An address would stay on the old node, or a replica would not be notified of the new primary.",
	Remedy:  "End that maintenance first.",
	Judge: func(c *guard.Case) {
		config := c.To.Config.Policy
		for _, m := range c.Moves {
			from, to := lookup.PromotedNodes(m.From), lookup.PromotedNodes(m.To)
			if len(from) != 1 || len(to) != 1 || from[0] == to[0] {
				continue
			}
			followers := lookup.FollowersOfRole(config, m.Resource)
			for _, p := range c.After.Plan.Placement {
				switch name := state.BaseName(p.Resource); {
				case !p.Unmanaged || !lookup.Active(p):
				case followers[name] && p.Node == from[0]:
					c.Report(name, p.Node, "%s is unmanaged or in maintenance, and would stay on %s while %s is promoted on %s", name, p.Node, m.Resource, to[0])
				case name == m.Resource && lookup.Notifies(config, name) && !db.KeepsRecord(state.FindResource(config, name)):
					c.Report(name, p.Node, "%s is in maintenance on %s, and would not be notified of the promotion on %s: it may keep replicating from %s until it restarts", name, p.Node, to[0], from[0])
				}
			}
		}
	},
}
