package dbcmd

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/sites/protocol"
	"github.com/holdfast-ha/holdfast/internal/lists"
)

// DB returns the command and its subcommands.
func DB(app *console.App) *cobra.Command {
	return console.Noun("db", "Compare, rebuild and restore the data of replicated databases", status(app), rebuild(app), promote(app), restore(app))
}

func status(app *console.App) *cobra.Command {
	return &cobra.Command{
		Use: "status [RESOURCE]", Short: "Show each server's role and position, differing data and kept data", Example: "  crm db status\n  crm -o json db status db",
		Args: console.Takes(0, 1, "the name of a database"), ValidArgsFunction: console.CompleteOne(names(app)),
		RunE: func(cmd *cobra.Command, args []string) error {
			all, err := app.API().Databases(cmd.Context())
			if err == nil && len(args) > 0 {
				all, err = named(all, args[0])
			}
			if err != nil {
				return err
			}
			text := func(d apitypes.Database) string { return describe(d, followsSite(cmd.Context(), app, d)) }
			return app.Show(all, func() string { return cmp.Or(strings.Join(lists.Map(all, text), "\n"), "there are no databases\n") })
		},
	}
}

// named returns a list with only the database of a name.
func named(all []apitypes.Database, name string) ([]apitypes.Database, error) {
	at := slices.IndexFunc(all, func(d apitypes.Database) bool { return d.Resource == name })
	if at < 0 {
		return nil, apitypes.Errorf(apitypes.NoSuch, "there is no database %s: see 'crm db status'", name)
	}
	return all[at : at+1], nil
}

// followsSite reports whether a database is at a standby site, where no node can be chosen as the primary.
func followsSite(ctx context.Context, app *console.App, d apitypes.Database) bool {
	if d.OtherSite == "" {
		return false
	}
	site, err := app.API().SiteReport(ctx)
	return err == nil && site.Role == protocol.Standby
}

func describe(d apitypes.Database, standby bool) string {
	rows := [][]string{{"NODE", "ROLE", "STATE", "LAG", "CAN TAKE OVER", "POSITION"}}
	var notes []string
	for _, i := range d.Instances {
		lag, takeover, position := "-", "-", cmp.Or(i.Position, "-")
		if i.Role != "" && i.Role != apitypes.Primary {
			lag, takeover = cmp.Or(i.Lag.String(), "?"), map[bool]string{true: "yes", false: "no"}[i.CanTakeOver]
		}
		if i.PositionError != "" {
			position = "unknown: " + i.PositionError
		}
		rows = append(rows, []string{i.Node, cmp.Or(string(i.Role), "-"), string(i.State), lag, takeover, position})
		if i.Differs != "" {
			notes = append(notes, fmt.Sprintf("%s\n  to discard these writes: crm db rebuild %s --resource %s", i.Differs, i.Node, d.Resource))
			if !standby {
				notes = append(notes, fmt.Sprintf("  to use this node's data: crm db promote %s --accept-loss --resource %s", i.Node, d.Resource))
			}
		} else if i.Why != "" {
			notes = append(notes, i.Node+" cannot take over: "+i.Why)
		}
	}
	if d.Chosen != "" {
		notes = append(notes, "the other servers are waiting for the promotion of "+d.Chosen+", which an operator has chosen")
	}
	if d.OtherSite != "" {
		notes = append(notes, d.OtherSite)
	}
	for _, k := range d.Kept {
		notes = append(notes, "kept on "+k.Node+": "+k.Text)
	}
	return fmt.Sprintf("%s (%s)\n%s%s", d.Resource, d.Kind, console.Table(rows), strings.Join(append(notes, ""), "\n"))
}

func names(app *console.App) console.Completer {
	return app.Offer(func(ctx context.Context, app *console.App, _ []string) []string {
		st, err := app.API().Status(ctx)
		if err != nil {
			return nil
		}
		return lists.Map(st.Databases, func(d apitypes.Database) string { return d.Resource })
	})
}
