package siterules

import (
	"slices"

	"github.com/holdfast-ha/holdfast/crm/internal/change/guard"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/internal/sites/protocol"
	"github.com/holdfast-ha/holdfast/crm/state"
)

// SiteTicket keeps manual ticket commands from bypassing the protocol between the sites.
var SiteTicket = guard.Rule{
	Code: "site-ticket", Level: finding.Refuse,
	Meaning: "The site block names this ticket, so the two sites coordinate who holds it. A manual change could create a second primary or lose commits.",
	Remedy:  "Use 'crm site switchover' or 'crm site takeover'. To stop what depends on the ticket, use 'crm ticket standby'.",
	Judge: func(c *guard.Case) {
		before, _ := c.From.SiteRecord()
		if after, _ := c.To.SiteRecord(); c.Command.SetTicket != nil && after != before {
			c.Report("", "", "ticket %s is shared with site %s: use 'crm site switchover' or 'crm site takeover'", c.From.SiteTicket(), c.From.Config.Cluster.Site.Name)
		}
	},
}

// SiteDetached finds a configuration that frees a database from the protocol between the sites.
var SiteDetached = guard.Rule{
	Code: "site-detached", Level: finding.NeedsForce, On: guard.Apply | guard.Restore,
	Meaning: "The change removes the site block or a database's ticket constraint, or names another ticket. At a standby site the database then stays read-only; at the primary site it would ignore a takeover.",
	Remedy:  "Use -F if the sites are to be separated permanently. A standby site that is to accept writes must take over first.",
	Judge: func(c *guard.Case) {
		for _, name := range c.From.SiteDatabases() {
			tied := c.To.SiteTicket() == c.From.SiteTicket() && slices.Contains(c.To.SiteDatabases(), name)
			if !tied && state.FindResource(c.To.Config.Policy, name) != nil {
				c.Report(name, "", "%s would no longer be coordinated with site %s", name, c.From.Config.Cluster.Site.Name)
			}
		}
	},
}

// SiteDrillDetached finds a configuration with which a drill could not end.
var SiteDrillDetached = guard.Rule{
	Code: "site-drill-detached", Level: finding.Refuse, On: guard.Apply | guard.Restore,
	Meaning: "The change renames a database that is in a drill, or frees it from the site's ticket. Its test data would then be served to production clients.",
	Remedy:  "Run 'crm site drill end' first.",
	Judge: func(c *guard.Case) {
		forks := c.From.SiteDrill().Forks
		for _, name := range c.From.SiteDatabases() {
			if _, included := forks[name]; included && (c.To.SiteTicket() != c.From.SiteTicket() || !slices.Contains(c.To.SiteDatabases(), name)) {
				c.Report(name, "", "%s is in a drill, and must keep its name, site block and ticket constraint: first run 'crm site drill end'", name)
			}
		}
	},
}

// SiteDemotes finds a running primary whose cluster would become a standby site.
var SiteDemotes = guard.Rule{
	Code: "site-demotes", Level: finding.NeedsForce, On: guard.Apply,
	Meaning: "The database has a primary here, but this cluster does not hold the site's ticket. The primary would be demoted, and would follow the other site.",
	Remedy:  "If this is to be the primary site, run 'crm ticket grant' before you add the site block.",
	Judge: func(c *guard.Case) {
		if r, _ := c.To.SiteRecord(); r.Role != protocol.Standby {
			return
		}
		for _, name := range c.To.SiteDatabases() {
			if !c.From.FollowsSite(name) && len(lookup.PromotedNodes(lookup.ByResource(c.Running)[name])) > 0 {
				c.Report(name, "", "%s would lose its primary: to make this the primary site, first run 'crm ticket grant %s'", name, c.To.SiteTicket())
			}
		}
	},
}

// SiteRejoins finds a site that was separated from the other one, and returns with a manually granted ticket.
var SiteRejoins = guard.Rule{
	Code: "site-rejoins-granted", Level: finding.NeedsForce, On: guard.Apply | guard.Restore, Refuses: guard.Apply | guard.Restore,
	Meaning: "The ticket was granted manually while this cluster had no site block. Both sites could be primary sites, and the other one could be rewound to this site's data.",
	Remedy:  "Revoke the ticket first. Use -F only if this site has the current data.",
	Judge: func(c *guard.Case) {
		name, last := c.To.SiteTicket(), c.From.Site.Epoch
		if k := c.To.Tickets[name]; name != c.From.SiteTicket() && k.Granted && last > 0 && k.Epoch != last {
			c.Report("", "", "ticket %s was granted manually, so this site's data could replace that of site %s: first run 'crm ticket revoke %[1]s'", name, c.To.Config.Cluster.Site.Name)
		}
	},
}

// SiteConstraint finds a ticket constraint with which a database cannot be replicated between the sites.
var SiteConstraint = guard.Rule{
	Code: "site-constraint", Level: finding.Refuse, On: guard.Apply | guard.Restore,
	Meaning: "Without the site's ticket, a database must run as replicas. This constraint would stop the replicas, or leave the primary running.",
	Remedy:  "Name the promoted role in the constraint, as in resource = db.Promoted, and use the loss policy demote or fence.",
	Judge: func(c *guard.Case) {
		for _, name := range c.To.SiteDatabases() {
			for _, need := range state.TicketNeeds(c.To.Config.Policy) {
				if need.Ticket == c.To.SiteTicket() && slices.Contains(need.Primitives, name) && (!need.OnlyPromotion() || need.LossPolicy == "freeze") {
					c.Report(name, "", "%s must run as replicas without ticket %s: use resource = %[1]s.Promoted, with the loss policy demote or fence", name, need.Ticket)
				}
			}
		}
	},
}
