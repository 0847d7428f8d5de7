package submit

import (
	"context"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
)

// Ticket shows the plan for a change of a ticket, asks for confirmation, and follows the change.
func Ticket(ctx context.Context, a *console.App, name, verb string, onlyPlan bool) error {
	req := api.TicketRequest{Force: a.Force}
	if onlyPlan || !a.Yes {
		dry, err := a.API().ChangeTicket(ctx, name, verb, req, true)
		if err != nil {
			return err
		}
		if onlyPlan {
			return a.Show(dry, func() string { return PlanText(dry.Plan) })
		}
		q := question{found: findingsOf(dry.Plan), always: dry.Changed && (verb == "grant" || acts(a, dry.Plan))}
		if q.always {
			q.summary = planText(dry.Plan)
		}
		if verb == "grant" {
			q.text = "Have you verified that no other site holds ticket " + name + "?"
		}
		if err := review(a, q); err != nil {
			return err
		}
	}
	c, err := a.API().ChangeTicket(ctx, name, verb, req, false)
	if err != nil {
		return err
	}
	return Follow(ctx, a, c)
}
