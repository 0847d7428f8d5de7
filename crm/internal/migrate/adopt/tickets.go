package adopt

import (
	"context"
	"fmt"
	"slices"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// surveyTickets refuses the tickets that booth manages. Holdfast would keep such a ticket after booth has granted it to another site.
func (s *Survey) surveyTickets(old *snapshot) {
	for _, r := range primitives(old.Config) {
		if r.Type == "booth-site" {
			s.refuse("%s runs booth, but Holdfast has only manual tickets: remove booth from all sites first", r.ID)
		}
	}
	for _, t := range old.Status.Tickets {
		if slices.ContainsFunc(t.Attributes, func(p policy.Pair) bool { return p.Name == "expires" }) {
			s.refuse("ticket %s is managed by booth: remove booth from all sites, then run 'crm_ticket -t %[1]s -D expires'", t.ID)
		} else if refused := state.CheckTicketName(t.ID); refused != nil {
			s.refuse("%v", refused)
		} else if len(t.Attributes) > 0 {
			s.remark(t.ID, "the attributes of this ticket are not carried over")
		}
	}
}

// copyTickets grants Holdfast the tickets that Pacemaker held. It precedes the configuration, so no loss policy applies.
func (a *Adoption) copyTickets(ctx context.Context, tickets []policy.TicketState) error {
	for _, t := range tickets {
		if !t.Granted {
			continue
		}
		_, err := a.API.ChangeTicket(ctx, t.ID, "grant", api.TicketRequest{}, false)
		if err == nil && t.Standby {
			_, err = a.API.ChangeTicket(ctx, t.ID, "standby", api.TicketRequest{}, false)
		}
		if err != nil {
			return fmt.Errorf("ticket %s: %w", t.ID, err)
		}
	}
	return nil
}

// tickets returns Pacemaker's tickets, which it needs again if the adoption is canceled.
func (s *snapshot) tickets() map[string]state.Ticket {
	tickets := map[string]state.Ticket{}
	for _, t := range s.Status.Tickets {
		tickets[t.ID] = state.Ticket{Granted: t.Granted, Standby: t.Standby}
	}
	return tickets
}

// restrictTickets adds Pacemaker's revocations and standbys to saved tickets. The nodes saved theirs at different times,
// so a ticket stays usable only if all agree.
func restrictTickets(saved map[string]state.Ticket, live []policy.TicketState) {
	for _, t := range live {
		if k, ok := saved[t.ID]; ok {
			saved[t.ID] = state.Ticket{Granted: k.Granted && t.Granted, Standby: k.Standby || t.Standby}
		}
	}
}

// setTickets gives a running Pacemaker the tickets. Its CIB on disk has no status, and so cannot carry them.
func (p *Pacemaker) setTickets(ctx context.Context, tickets map[string]state.Ticket) error {
	for _, name := range mapkeys.Sorted(tickets) {
		t, flags := tickets[name], []string{"--revoke", "--activate"}
		if t.Standby {
			flags[1] = "--standby"
		}
		if t.Granted && !t.Unconfirmed {
			flags[0] = "--grant"
		}
		for _, flag := range flags {
			if err := p.do(ctx, "crm_ticket", "--ticket="+name, flag, "--force"); err != nil {
				return err
			}
		}
	}
	return nil
}
