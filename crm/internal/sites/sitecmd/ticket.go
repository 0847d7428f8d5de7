package sitecmd

import (
	"cmp"
	"context"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/submit"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/plain"
)

// Ticket is "crm ticket".
func Ticket(app *console.App) *cobra.Command {
	return console.Noun("ticket", "Grant and revoke the tickets that let a site run services",
		ticketList(app),
		ticketChange(app, "grant", "Let this cluster run what depends on a ticket",
			`Grant a ticket to this cluster, and start or promote the resources that depend on it.
The command does not contact other sites: first revoke the ticket at the site that holds it,
or make sure that this other site is off.`),
		ticketChange(app, "revoke", "Take a ticket away from this cluster",
			`Revoke a ticket, stop its jobs, and apply the loss policy of each resource that depends on it:
stop, demote, fence or freeze. The command succeeds only when nothing is active under the
ticket any more. If it fails or times out, do not grant the ticket to another site.`),
		ticketChange(app, "standby", "Stop what depends on a ticket, but keep the ticket",
			`Stop or demote the resources that depend on a ticket, and stop its jobs. No node is fenced and
nothing is frozen, regardless of the loss policy. Standby lasts until 'crm ticket activate',
even if the ticket is revoked and granted again.`),
		ticketChange(app, "activate", "End the standby of a ticket",
			"End the standby of a ticket. If the ticket is granted, its resources and jobs start again."),
		ticketChange(app, "delete", "Revoke a ticket and forget its state",
			`Revoke a ticket, and forget its standby, epoch and attributes. The ticket is still listed
while the configuration depends on it.`),
	)
}

func ticketChange(app *console.App, verb, short, long string) *cobra.Command {
	var onlyPlan bool
	cmd := &cobra.Command{
		Use: verb + " TICKET", Short: short, Long: long,
		Example:           "  crm ticket " + verb + " shop",
		Args:              console.Takes(1, 1, "a ticket"),
		ValidArgsFunction: console.CompleteOne(app.Offer(ticketNames)),
		RunE: func(cmd *cobra.Command, args []string) error {
			if refused := state.CheckTicketName(args[0]); refused != nil {
				return exit.Errorf(exit.Usage, "%s", refused.Text)
			}
			return submit.Ticket(cmd.Context(), app, args[0], verb, onlyPlan)
		},
	}
	cmd.Flags().BoolVarP(&onlyPlan, "dry-run", "n", false, "only show the plan")
	return cmd
}

func ticketNames(ctx context.Context, a *console.App, _ []string) []string {
	all, _ := a.API().Tickets(ctx) // without a daemon there is nothing to offer
	return lists.Map(all, func(t api.Ticket) string { return t.Name + "\t" + t.State })
}

func ticketList(app *console.App) *cobra.Command {
	return &cobra.Command{
		Use:     "list",
		Short:   "List the tickets and what depends on them",
		Example: "  crm ticket list",
		Args:    console.NoArguments,
		RunE: func(cmd *cobra.Command, _ []string) error {
			all, err := app.API().Tickets(cmd.Context())
			if err != nil {
				return err
			}
			if len(all) > 0 && all[0].Stale {
				app.Note("warning: this node has no quorum, so the list may be outdated")
			}
			return app.Show(all, func() string { return ticketTable(all) })
		},
	}
}

func ticketTable(all []api.Ticket) string {
	if len(all) == 0 {
		return "there are no tickets\n"
	}
	rows, inUse := [][]string{{"TICKET", "STATE", "EPOCH", "NEEDED BY", "CHANGED"}}, ""
	for _, t := range all {
		changed := "-"
		if !t.At.IsZero() {
			changed = console.Stamp(t.At) + " by " + t.By
		}
		if t.Standby && !t.Granted {
			t.State += ", in standby"
		}
		rows = append(rows, []string{t.Name, t.State, strconv.FormatUint(t.Epoch, 10), cmp.Or(plain.Few(dependents(t), 5), "-"), changed})
		if len(t.InUse) > 0 {
			inUse += "\nTicket " + t.Name + " is still in use:\n  " + strings.Join(t.InUse, "\n  ") + "\n"
		}
	}
	return console.Table(rows) + inUse
}

func dependents(t api.Ticket) (names []string) {
	for _, r := range t.Resources {
		if r.Promoted {
			r.Resource += ".Promoted"
		}
		names = append(names, r.Resource+" ("+r.LossPolicy+")")
	}
	return append(names, lists.Map(t.Jobs, func(job string) string { return "job " + job })...)
}
