// Package dbrules judges what a change does to the built-in databases.
package dbrules

import (
	"iter"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/change/guard"
	"github.com/holdfast-ha/holdfast/crm/internal/change/inquiry"
	"github.com/holdfast-ha/holdfast/crm/internal/change/precheck"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/internal/service/db"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/trait"
	"github.com/holdfast-ha/holdfast/policy"
)

// NoPrimaryLeft goes by the agent's record, because promotion scores follow it with a delay.
var NoPrimaryLeft = guard.Rule{
	Code: "no-primary-left", Level: finding.NeedsForce, Refuses: guard.Evict | guard.Readmit | guard.Move | guard.Leave, Later: true,
	Meaning: "The change takes the primary away from a database, and no replica that goes on running may take over. Nobody could write.",
	Remedy:  "Try again when 'crm status' names a running replica under Replication.",
	Judge: func(c *guard.Case) {
		if c.Verb == guard.Move {
			if why := db.WhoMayTakeOver(c.From, c.Resource, c.Nodes[0]); why != "" {
				c.Report(c.Resource, c.Nodes[0], "%s can not be promoted on %s: %s", c.Resource, c.Nodes[0], why)
			}
			return
		}
		for r, m := range ofPrimaries(c) {
			if len(m.To) == 0 || c.Verb == guard.Promote { // what stops or is demoted everywhere needs no primary
				continue
			}
			record := db.ReadReplication(c.From, r)
			if !slices.Contains(lookup.PromotedNodes(m.From), record.Primary) || slices.Contains(lookup.PromotedNodes(m.To), record.Primary) {
				continue
			}
			staying := slices.DeleteFunc(slices.Clone(record.Replicas), func(node string) bool {
				return !slices.ContainsFunc(m.To, func(p policy.Placement) bool { return p.Node == node })
			})
			managed := slices.DeleteFunc(slices.Clone(staying), func(node string) bool { return c.To.Settings.Nodes[node].Maintenance })
			if db.AllUnfit(c.From, r.ID, managed) || trait.AsksAllReplicas.Of(r) && len(staying) < len(record.Replicas) {
				c.Report(r.ID, record.Primary, "%s would have no primary, as no replica may take over from %s now: try again when 'crm status' names a running one under Replication", r.ID, record.Primary)
			}
		}
	},
}

// WritesStall finds the databases with strict replication that a change leaves without a replica.
var WritesStall = guard.Rule{
	Code: "writes-stall", Level: finding.NeedsForce, Refuses: guard.Evict | guard.Leave, Lists: guard.Doubts,
	Meaning: "The replication is strict, and the change leaves the primary without a replica. No commit would be confirmed.",
	Remedy:  "Bring another replica up first.",
	Judge: func(c *guard.Case) {
		for r, m := range ofPrimaries(c) {
			if len(m.From) > 1 && len(m.To) == 1 && db.Replicates(state.FindResource(c.To.Config.Policy, r.ID), "strict") {
				c.Report(r.ID, m.To[0].Node, "%s would confirm no commit until a replica is back: its replication is strict, and only the server on %s would run", r.ID, m.To[0].Node)
			}
		}
	},
}

// catchUpLimit is how long a planned switch waits for its replica, while the primary still serves.
const catchUpLimit = 5 * time.Second

// ReplicaBehind lets a replica catch up that is to take the place of a working primary, and finds one that stays
// behind. No answer counts as no objection.
var ReplicaBehind = guard.Rule{
	Code: "replica-behind", Level: finding.NeedsForce, Refuses: guard.Evict | guard.Move | guard.Apply | guard.Leave | guard.Readmit, AtCommit: true,
	Meaning: "The replica that is to take over is still applying what it has received. A switch stops the address first, so nobody could write until it is done.",
	Remedy:  "Try again when it has caught up.",
	Judge: func(c *guard.Case) {
		for r, m := range ofPrimaries(c) {
			from, to := lookup.PromotedNodes(m.From), lookup.PromotedNodes(m.To)
			works := func(p policy.Placement) bool {
				return state.BaseName(p.Resource) == m.Resource && p.Role == policy.RolePromoted && !p.Failed && slices.Contains(from, p.Node)
			}
			if len(to) == 0 || slices.Contains(from, to[0]) || !slices.ContainsFunc(c.Running, works) {
				continue
			}
			wait := inquiry.Question{Node: to[0], Checks: []precheck.Question{precheck.CatchUp(r.ID, r.Type, catchUpLimit)}, Limit: inquiry.LongLimit}
			if answers := c.Answers.Ask(wait).Checks; len(answers) == 1 && answers[0].Behind {
				c.Report(r.ID, to[0], "%s on %s is still applying what it has received, after a wait of %s, and nobody could write until it is done: try again when it has caught up", r.ID, to[0], catchUpLimit)
			}
		}
	},
}

// ofPrimaries are the moves of the databases that have a primary, and that the change keeps.
func ofPrimaries(c *guard.Case) iter.Seq2[*policy.Resource, lookup.Movement] {
	return func(yield func(*policy.Resource, lookup.Movement) bool) {
		for _, m := range c.Moves {
			if len(lookup.PromotedNodes(m.From)) == 0 {
				continue
			}
			r := state.FindResource(c.From.Config.Policy, m.Resource)
			if db.KeepsRecord(r) && state.FindResource(c.To.Config.Policy, r.ID) != nil && !yield(r, m) {
				return
			}
		}
	}
}
