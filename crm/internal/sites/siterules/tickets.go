package siterules

import (
	"slices"

	"github.com/holdfast-ha/holdfast/crm/internal/change/guard"
	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/internal/sites/sitehealth"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/policy"
)

// TicketLossFences finds the nodes that a change fences through a ticket's loss policy.
var TicketLossFences = guard.Rule{
	Code: "ticket-loss-fences", Level: finding.NeedsForce, Refuses: guard.Ticket | guard.Apply | guard.Restore,
	Meaning: "After the change, a resource with loss-policy = \"fence\" would be active without its ticket, so its node would be fenced.",
	Remedy:  "Before you revoke the ticket, stop its resources with 'crm ticket standby'. Before you add the constraint, grant the ticket.",
	Judge: func(c *guard.Case) {
		for _, need := range state.TicketNeeds(c.To.InForce()) {
			if need.LossPolicy != "fence" || c.To.Tickets[need.Ticket].Granted {
				continue
			}
			remedy := "grant the ticket first"
			if c.From.Tickets[need.Ticket].Granted {
				remedy = "put the ticket in standby first"
			}
			for _, n := range c.First.Plan.Nodes {
				runs := func(p policy.Placement) bool {
					return p.Node == n.Name && lookup.Active(p) && slices.Contains(need.Primitives, state.BaseName(p.Resource))
				}
				wasUnclean := func(old policy.NodeView) bool { return old.Name == n.Name && old.Unclean }
				if n.Unclean && slices.ContainsFunc(c.First.Plan.Current, runs) && !slices.ContainsFunc(c.Before.Plan.Nodes, wasUnclean) {
					c.Report(need.Resource, n.Name, "%s would be fenced, because it runs %s without ticket %s: %s", n.Name, need.Resource, need.Ticket, remedy)
				}
			}
		}
	},
}

// TicketStaysInUse finds what a revocation or a standby cannot stop.
var TicketStaysInUse = guard.Rule{
	Code: sitehealth.TicketInUse, Level: finding.Warn, On: guard.Ticket, Lists: guard.Notes | guard.Always,
	Judge: func(c *guard.Case) {
		if set := c.Command.SetTicket; set != nil && !c.To.Tickets[set.Name].Held() {
			for _, u := range decide.TicketUsers(c.To, c.First, set.Name) {
				if u.Stuck {
					c.Report("", u.Node, "ticket %s stays in use: %s", set.Name, u.Text)
				}
			}
		}
	},
}

// TicketWithoutEffect finds a grant that starts nothing.
var TicketWithoutEffect = guard.Rule{
	Code: "ticket-without-effect", Level: finding.Warn, On: guard.Ticket, Lists: guard.Notes | guard.Always,
	Meaning: "The ticket is granted, but nothing depends on it, it is in standby, or the cluster is in maintenance.",
	Remedy:  "Check the name and the state of the ticket with 'crm ticket list'.",
	Judge: func(c *guard.Case) {
		set := c.Command.SetTicket
		if set == nil || set.Granted == nil || !*set.Granted {
			return
		}
		for _, t := range sitehealth.Tickets(c.To, c.First) {
			switch {
			case t.Name != set.Name:
			case len(t.Resources)+len(t.Jobs) == 0:
				c.Report("", "", "no resource or job depends on ticket %s yet", t.Name)
			case t.Standby:
				c.Report("", "", "ticket %s is still in standby: run 'crm ticket activate %[1]s'", t.Name)
			case c.To.InMaintenance():
				c.Report("", "", "the cluster is in maintenance, so nothing starts until 'crm maintenance off'")
			}
		}
	},
}

// TicketTooEarly refuses a new dependency on a ticket while no ticket can be granted.
var TicketTooEarly = guard.Rule{
	Code: "ticket-needs-upgrade", Level: finding.Refuse, Refuses: guard.Apply,
	Meaning: "A ticket cannot be granted until all nodes support log format 10, so a resource that depends on one would stop.",
	Remedy:  "Upgrade the remaining nodes, then apply the configuration again.",
	Judge: func(c *guard.Case) {
		if c.Cluster.Format >= state.TicketFormat {
			return
		}
		for _, need := range newTicketNeeds(c) {
			c.Report(need.Resource, "", "%s would need ticket %s, which cannot be granted until all nodes are upgraded", need.Resource, need.Ticket)
		}
	},
}

// TicketInterrupts finds the running resources that come to depend on a ticket which the cluster does not hold.
var TicketInterrupts = guard.Rule{
	Code: "ticket-interrupts", Level: finding.NeedsForce, Refuses: guard.Apply,
	Meaning: "A running resource would depend on a ticket that this cluster does not hold, so its loss policy would apply immediately.",
	Remedy:  "Check the name of the ticket. If no other site holds it, run 'crm ticket grant NAME' before you add the constraint.",
	Judge: func(c *guard.Case) {
		databases := c.To.SiteDatabases()
		for _, need := range newTicketNeeds(c) {
			affected := func(p policy.Placement) bool {
				name := state.BaseName(p.Resource)
				replicated := need.Ticket == c.To.SiteTicket() && slices.Contains(databases, name) // SiteDemotes reports these
				return lookup.Active(p) && (!need.OnlyPromotion() || p.Role == policy.RolePromoted) && slices.Contains(need.Primitives, name) && !replicated
			}
			if k := c.To.Tickets[need.Ticket]; !k.Held() && slices.ContainsFunc(c.Running, affected) {
				c.Report(need.Resource, "", "%s is running, but would need ticket %s, which is %s: see 'crm ticket grant'", need.Resource, need.Ticket, k.Condition())
			}
		}
	},
}

// newTicketNeeds lists the dependencies on tickets that a change adds or alters, each with only the affected primitives.
func newTicketNeeds(c *guard.Case) (added []state.TicketNeed) {
	type dependency struct {
		ticket, primitive, lossPolicy string
		onlyPromotion                 bool
	}
	of := func(n state.TicketNeed, primitive string) dependency {
		return dependency{n.Ticket, primitive, n.LossPolicy, n.OnlyPromotion()}
	}
	known := map[dependency]bool{}
	for _, need := range state.TicketNeeds(c.From.InForce()) {
		for _, name := range need.Primitives {
			known[of(need, name)] = true
		}
	}
	for _, need := range state.TicketNeeds(c.To.InForce()) {
		need.Primitives = lists.Filter(need.Primitives, func(name string) bool { return !known[of(need, name)] })
		if len(need.Primitives) > 0 {
			added = append(added, need)
		}
	}
	return added
}

// TicketMissing finds the tickets that a new configuration depends on and the cluster does not hold.
var TicketMissing = guard.Rule{
	Code: "ticket-not-granted", Level: finding.Warn, On: guard.Apply | guard.Restore, Lists: guard.Notes,
	Meaning: "The configuration depends on a ticket that is not granted to this cluster. Neither a configuration nor a backup grants a ticket.",
	Remedy:  "If no other site holds the ticket, run 'crm ticket grant NAME'.",
	Judge: func(c *guard.Case) {
		known := c.From.TicketNames()
		for _, name := range c.To.TicketNames() {
			if !c.To.Tickets[name].Granted && (c.Verb == guard.Restore || !slices.Contains(known, name)) {
				c.Report("", "", "ticket %s is not granted to this cluster, so its resources and jobs do not run here", name)
			}
		}
	},
}
