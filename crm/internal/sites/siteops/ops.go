// Package siteops carries out the API requests about tickets and sites.
package siteops

import (
	"slices"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/change/guard"
	"github.com/holdfast-ha/holdfast/crm/internal/change/inquiry"
	"github.com/holdfast-ha/holdfast/crm/internal/change/ops"
	"github.com/holdfast-ha/holdfast/crm/internal/change/preview"
	"github.com/holdfast-ha/holdfast/crm/internal/node/backend"
	"github.com/holdfast-ha/holdfast/crm/internal/sites/sitehealth"
	"github.com/holdfast-ha/holdfast/crm/state"
)

// Tickets lists the tickets. Without quorum it answers with what this node knows.
func Tickets(r *ops.Request) ([]apitypes.Ticket, error) {
	st, fresh := backend.Fresh(r.Ctx, r.Backend)
	d, err := r.World().Decide(st)
	if err != nil {
		return nil, err
	}
	out := append([]apitypes.Ticket{}, sitehealth.Tickets(st, d)...)
	for i, t := range out {
		out[i].Stale, out[i].Released = !fresh, fresh && !t.Granted && len(t.InUse) == 0
	}
	return out, nil
}

// ChangeTicket applies a verb of [preview.TicketCommand] to a ticket.
func ChangeTicket(r *ops.Request, name, verb string, req apitypes.TicketRequest) (*apitypes.Change, error) {
	set, outcome := preview.TicketCommand(name, verb)
	if set == nil {
		return nil, apitypes.Errorf(apitypes.BadRequest, "%.40q is not an action for a ticket: use grant, revoke, standby, activate, update or delete", verb)
	}
	if (verb == "update") != (len(req.Attributes) > 0) {
		return nil, apitypes.Errorf(apitypes.BadRequest, "the action update requires attributes, and no other action accepts them")
	}
	if refused := state.CheckTicketName(name); refused != nil {
		return nil, apitypes.Errorf(apitypes.BadRequest, "%s", refused.Text)
	}
	// The revocation of a misspelled name must not succeed, because the real ticket would stay granted.
	if st, _ := backend.Fresh(r.Ctx, r.Backend); verb != "grant" && verb != "update" && !slices.Contains(st.TicketNames(), name) {
		return nil, apitypes.Errorf(apitypes.NoSuch, "there is no ticket %s: see 'crm ticket list'", name)
	}
	set.IfChanged, set.Attributes = req.IfRevision, req.Attributes
	return r.Submit(ops.Change{
		Intent: guard.Intent{Verb: guard.Ticket, Force: req.Force}, Commands: []state.Command{{SetTicket: set}},
		Object: apitypes.TicketObject + name, Text: "ticket " + name + " is " + outcome,
	})
}

// Switchover begins to exchange the roles of two sites, unless a rule refuses the release of their ticket.
func Switchover(r *ops.Request, sites backend.Sites, req apitypes.SwitchoverRequest) (*apitypes.SiteChange, error) {
	return sites.Switchover(r.Ctx, r.By, req, r.DryRun, func(from *state.State, release *state.SetSite) error {
		intent := guard.Intent{Verb: guard.Ticket, Force: req.Force, DryRun: r.DryRun}
		_, _, err := r.Judge(from, ops.Change{Intent: intent, Commands: []state.Command{{SetSite: release}}}, &inquiry.Answers{})
		return err
	})
}
