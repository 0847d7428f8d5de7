package sitecmd

import (
	"context"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/internal/sites/protocol"
)

// Site returns the command and its subcommands.
func Site(app *console.App) *cobra.Command {
	return console.Noun("site", "Show or change which of two sites is the primary site", status(app), switchover(app), takeover(app), drill(app))
}

func status(app *console.App) *cobra.Command {
	return &cobra.Command{
		Use: "status", Short: "Show the roles of both sites and the standby site's lag", Example: "  crm site status",
		Args: console.NoArguments, ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(cmd *cobra.Command, _ []string) error {
			s, err := app.API().Sites(cmd.Context(), false)
			if err != nil {
				return err
			}
			return app.Show(s, func() string {
				lines := SiteLines(s)
				if why := waitsFor(s); why != "" {
					lines = append(lines, why)
				}
				return strings.Join(lines, "\n") + "\n"
			})
		},
	}
}

func switchover(app *console.App) *cobra.Command {
	var dry bool
	cmd := &cobra.Command{
		Use: "switchover [SITE]", Short: "Make the standby site the primary site, without losing data",
		Long: "Demotes the databases at the primary site, and promotes them at the standby site when it has replayed all WAL.\n" +
			"Run it at either site. If you name the new primary site, repeating the command does not switch back.",
		Example: "  crm site switchover b", Args: console.Takes(0, 1, "the name of a site"), ValidArgsFunction: console.CompleteOne(names(app)),
		RunE: func(cmd *cobra.Command, args []string) error {
			req := apitypes.SwitchoverRequest{To: strings.Join(args, ""), Force: app.Force}
			change, err := app.API().SiteSwitchover(cmd.Context(), req, true)
			if err != nil {
				return err
			}
			return carryOut(cmd.Context(), app, change, dry, "; the switchover ends the following:", func() error {
				if err := app.Confirm("", "Switch over?"); err != nil {
					return err
				}
				req.To = change.To
				_, err := app.API().SiteSwitchover(cmd.Context(), req, false)
				return err
			})
		},
	}
	cmd.Flags().BoolVar(&dry, "dry-run", false, "check both sites and show the plan, but change nothing")
	return cmd
}

func takeover(app *console.App) *cobra.Command {
	var dry bool
	var off string
	cmd := &cobra.Command{
		Use: "takeover", Short: "Make this site the primary site after a disaster",
		Long: "Promotes the databases at this site. Commits that have not arrived here are lost. The command is refused while the\n" +
			"other site holds the ticket and can promote its databases, and requires -F if that site has newer data. If that site\n" +
			"does not answer, you must confirm that it is off; -y is not enough.",
		Example: "  crm site takeover --dry-run\n  crm site takeover --confirm-off a", Args: console.NoArguments, ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(cmd *cobra.Command, _ []string) error {
			change, err := app.API().SiteTakeover(cmd.Context(), apitypes.TakeoverRequest{ConfirmOff: off, Force: app.Force}, true)
			if err != nil {
				return err
			}
			return carryOut(cmd.Context(), app, change, dry, ":", func() error {
				confirmed, err := confirmOff(app, change.Silent, off)
				if err == nil {
					_, err = app.API().SiteTakeover(cmd.Context(), apitypes.TakeoverRequest{Revision: change.Revision, ConfirmOff: confirmed, Force: app.Force}, false)
				}
				return err
			})
		},
	}
	cmd.Flags().BoolVar(&dry, "dry-run", false, "show what may be lost, but change nothing")
	cmd.Flags().StringVar(&off, "confirm-off", "", "confirm that all nodes of this `site` are off")
	_ = cmd.RegisterFlagCompletionFunc("confirm-off", names(app)) // the flag exists
	return cmd
}

// confirmOff returns the site that the operator declares to be off. silent is "" if the other site has answered.
func confirmOff(app *console.App, silent, flag string) (string, error) {
	switch {
	case silent == "":
		return "", app.Confirm("", "Take over?")
	case flag != "":
		return flag, nil
	case !app.Interactive:
		return "", exit.Refuse(exit.Usage, protocol.NotConfirmedOff, "make sure that all nodes of site %s are off, then pass --confirm-off %[1]s", silent)
	}
	return app.Question(protocol.NotConfirmedOff, "If all nodes of site "+silent+" are off, type its name: ")
}

// carryOut shows a plan, calls commit if there is something to do, and waits for the result.
func carryOut(ctx context.Context, app *console.App, change *apitypes.SiteChange, dry bool, lead string, commit func() error) error {
	plan := "site " + change.To + " becomes the primary site"
	if !change.Changed {
		plan = "site " + change.To + " is already the primary site, or is becoming it"
	} else if len(change.Effects) > 0 {
		plan += lead + "\n  " + strings.Join(change.Effects, "\n  ")
	}
	if dry {
		return app.Show(change, func() string { return plan + "\n" })
	}
	if app.Note("%s", plan); change.Changed {
		if err := commit(); err != nil {
			return err
		}
	}
	if app.NoWait {
		return app.Show(change, func() string { return "accepted: see 'crm site status'\n" })
	}
	return follow(ctx, app, change)
}

func names(app *console.App) console.Completer {
	return func(cmd *cobra.Command, _ []string, prefix string) ([]string, cobra.ShellCompDirective) {
		s, err := app.API().Sites(console.ContextOf(cmd), true)
		if err != nil {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		return console.Matching([]string{s.Local.Name, s.Other.Name}, nil, prefix), cobra.ShellCompDirectiveNoFileComp
	}
}
