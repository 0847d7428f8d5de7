// Package dbrules contains the safety rules that check a proposed change for its effect on databases managed
// by the built-in agents.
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
	Meaning: "The change removes a database's primary, and no remaining replica is eligible to take over. The database would not accept writes.",
	Remedy:  "Try again when 'crm status' names a running replica under Replication.",
	Judge: func(c *guard.Case) {
		if c.Verb == guard.Move {
			if why := db.WhoMayTakeOver(c.From, c.Resource, c.Nodes[0]); why != "" {
				c.Report(c.Resource, c.Nodes[0], "%s cannot be promoted on %s: %s", c.Resource, c.Nodes[0], why)
			}
			return
		}
		lastGoodMirror(c)
		for r, m := range ofPrimaries(c) {
			if len(m.To) == 0 || c.Verb.In(guard.Promote|guard.Ticket) { // what stops or is demoted everywhere needs no primary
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
				c.Report(r.ID, record.Primary, "%s would have no primary, as no replica may take over from %s now: try again when 'crm status' lists a running replica under Replication", r.ID, record.Primary)
			}
		}
	},
}

// WritesStall finds the databases with strict replication that a change leaves without a replica.
var WritesStall = guard.Rule{
	Code: "writes-stall", Level: finding.NeedsForce, Refuses: guard.Evict | guard.Leave, Lists: guard.Doubts,
	Meaning: "The change leaves the primary without a replica. Because the database uses strict replication, all commits would block until a replica is available.",
	Remedy:  "Bring another replica up first.",
	Judge: func(c *guard.Case) {
		for r, m := range ofPrimaries(c) {
			if len(m.From) > 1 && len(m.To) == 1 && db.Replicates(state.FindResource(c.To.Config.Policy, r.ID), "strict") {
				c.Report(r.ID, m.To[0].Node, "commits on %s would block until a replica is back: its replication is strict, and only the server on %s would be running", r.ID, m.To[0].Node)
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
	Meaning: "The replica that would take over is still applying received changes. A switchover removes the service address first, so clients would be unable to write until the replica has caught up.",
	Remedy:  "Try again when the replica has caught up.",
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
				c.Report(r.ID, to[0], "%s on %s is still applying received changes after %s, so a switchover would block writes: try again when the replica has caught up", r.ID, to[0], catchUpLimit)
			}
		}
	},
}

// unfinishedLimit is how long a primary has to name its unfinished work.
const unfinishedLimit = 3 * time.Second

// PrimaryBusy finds a working primary whose demotion would prolong a switch or a restart. No answer counts as no objection.
var PrimaryBusy = guard.Rule{
	Code: "primary-busy", Level: finding.NeedsForce, AtCommit: true,
	Meaning: "Before the primary can be demoted, it must finish or roll back a long operation, such as a large transaction, a bulk delete or an ALTER TABLE. " +
		"A switchover or restart removes the service address first, so clients would be unable to write until the operation is over.",
	Remedy: "Try again when the operation has finished. Alternatively, close the operation's database connection first; the primary keeps serving other clients while it rolls back. If you force the change with -F, uncommitted work is lost.",
	Judge: func(c *guard.Case) {
		for _, a := range c.Actions {
			if a.Kind != policy.ResourceAction || a.Task != policy.TaskDemote {
				continue
			}
			r := state.FindResource(c.From.Config.Policy, state.BaseName(a.Resource))
			primary := func(p policy.Placement) bool {
				return state.BaseName(p.Resource) == r.ID && p.Role == policy.RolePromoted && !p.Failed
			}
			returns := c.Verb == guard.Restart || c.Command.SetSite != nil // here, or at the other site
			if !db.KeepsRecord(r) || !slices.ContainsFunc(c.Running, primary) || !returns && !slices.ContainsFunc(c.After.Plan.Placement, primary) {
				continue // a failed primary has to go, and nobody waits for one that is to stay stopped
			}
			look := inquiry.Question{Node: a.Node, Checks: []precheck.Question{precheck.Unfinished(r.ID, r.Type, unfinishedLimit)}, Limit: inquiry.ShortLimit}
			if answers := c.Answers.Ask(look).Checks; len(answers) == 1 && answers[0].Unfinished != "" {
				c.Report(r.ID, a.Node, "%s on %s is busy, and this change would block writes until it is done: %s; try again later", r.ID, a.Node, answers[0].Unfinished)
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
