package api

import (
	"context"
	"net/http"
	"net/url"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/sites/siteops"
)

type (
	// Ticket is the state of a ticket in this cluster.
	Ticket = apitypes.Ticket
	// TicketRequest has the options for a change of a ticket.
	TicketRequest = apitypes.TicketRequest
)

// Tickets lists the tickets.
func (c *Client) Tickets(ctx context.Context) ([]Ticket, error) {
	return list[Ticket](ctx, c, http.MethodGet, "tickets", nil)
}

// ChangeTicket applies "grant", "revoke", "standby", "activate", "update" or "delete" to a ticket.
func (c *Client) ChangeTicket(ctx context.Context, ticket, verb string, req TicketRequest, dry bool) (*Change, error) {
	return call[Change](ctx, c, http.MethodPost, "tickets/"+url.PathEscape(ticket)+"/"+url.PathEscape(verb)+dryQuery(dry), req)
}

func (s *Server) postTicket(r *http.Request, body TicketRequest) (any, error) {
	return siteops.ChangeTicket(s.request(r), r.PathValue("ticket"), r.PathValue("verb"), body)
}

func ticketNeed(r *http.Request) need {
	if verb := r.PathValue("verb"); verb == "standby" || verb == "activate" || dryRun(r) {
		return need{role: RoleOperate}
	}
	return need{role: RoleConfigure, because: "a ticket determines which site may run a service"}
}
