package sitehealth

import (
	"slices"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/health/report"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
)

// The codes of tickets.
const (
	TicketUnconfirmed finding.Code = "ticket-unconfirmed"
	TicketInStandby   finding.Code = "ticket-in-standby"
	TicketInUse       finding.Code = "ticket-in-use"
)

var Codes = []finding.Explanation{
	{Code: TicketUnconfirmed, Meaning: "The whole cluster was down, and the other site may have taken the ticket over. Nothing that depends on the ticket starts or is promoted.", Remedy: "Restore the connection to the other site. If you are certain that the other site is off, run 'crm site takeover'."},
	{Code: TicketInStandby, Meaning: "The ticket is granted to this cluster but in standby, so its resources and jobs run at no site.", Remedy: "Run 'crm ticket activate NAME', or revoke the ticket and grant it to another site."},
	{Code: TicketInUse, Meaning: "The cluster does not hold the ticket, but cannot stop a resource or job that depends on it, or cannot verify that it has stopped.", Remedy: "Do not grant the ticket to another site yet. End the maintenance, or fence the node. To stop a frozen resource, put the ticket in standby and then grant it."},
}

// Tickets describes all tickets. d is a decision on s.
func Tickets(s *state.State, d *decide.Decision) (out []apitypes.Ticket) {
	needs := state.TicketNeeds(s.InForce())
	for _, name := range s.TicketNames() {
		k := s.Tickets[name]
		t := apitypes.Ticket{
			Name: name, State: k.Condition(), Granted: k.Granted, Standby: k.Standby, Unconfirmed: k.Unconfirmed, Epoch: k.Epoch, Revision: k.Changed,
			Attributes: k.Attributes, LastGranted: lookup.Time(k.LastGranted), By: k.By, At: lookup.Time(k.At),
			Jobs: lists.Filter(mapkeys.Sorted(s.Jobs.Jobs), func(job string) bool { return s.Jobs.Jobs[job].Ticket == name }),
		}
		for _, need := range needs {
			if need.Ticket == name {
				t.Resources = append(t.Resources, apitypes.TicketResource{Resource: need.Resource, Promoted: need.Promoted, LossPolicy: need.LossPolicy})
			}
		}
		if !k.Held() {
			t.InUse = lists.Map(decide.TicketUsers(s, d, name), func(u decide.TicketUser) string { return u.Text })
		}
		out = append(out, t)
	}
	return out
}

func CheckTickets(b *report.Builder) {
	for _, t := range b.Out.Tickets {
		if t.Unconfirmed {
			b.Critical(TicketUnconfirmed, "ticket %s is unconfirmed after an outage of the whole cluster, so its resources and jobs do not start", t.Name)
		} else if t.Granted && t.Standby {
			b.Warn(TicketInStandby, "ticket %s is in standby", t.Name).WithFix("crm ticket activate " + t.Name)
		}
		if len(t.InUse) == 0 {
			continue
		}
		users := decide.TicketUsers(b.State, b.Decision, t.Name)
		if i := slices.IndexFunc(users, func(u decide.TicketUser) bool { return u.Stuck }); i >= 0 {
			b.Warn(TicketInUse, "ticket %s is %s, but %s", t.Name, t.State, users[i].Text)
		}
	}
}
