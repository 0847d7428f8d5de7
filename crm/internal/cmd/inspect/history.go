package inspect

import (
	"context"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/configure"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
)

// History is "crm history".
func History(app *console.App) *cobra.Command {
	cmd := console.Noun("history", "See what happened and why, who changed what, and earlier configurations",
		newHistoryEvents(app), newHistoryVersions(app), newHistoryShow(app), newHistoryDiff(app),
		newHistoryTransitions(app), newHistoryTransition(app), newHistoryLogs(app),
		newHistoryOf(app, "resource", app.CompleteResources), newHistoryOf(app, "node", app.CompleteNodes))
	cmd.RunE = tellEvents(app, cmd)
	cmd.Example = "  crm history --since 3h --resource web\n  crm history -f\n  crm history versions\n  crm history diff 41 42"
	return cmd
}

func newHistoryVersions(app *console.App) *cobra.Command {
	return &cobra.Command{
		Use:     "versions",
		Short:   "List the configurations that are kept, newest first",
		Example: "  crm history versions",
		Args:    console.NoArguments,
		RunE: func(cmd *cobra.Command, _ []string) error {
			list, err := app.API().Versions(cmd.Context())
			if err != nil {
				return err
			}
			return app.Show(list, func() string {
				rows := [][]string{{"VERSION", "AT", "AUTHOR", "COMMENT"}}
				for _, v := range list {
					rows = append(rows, []string{strconv.FormatInt(v.Version, 10), console.Stamp(v.At), v.Author, v.Comment})
				}
				return console.Table(rows)
			})
		},
	}
}

// versionNamed is the configuration with a number, or the "live" one.
func versionNamed(ctx context.Context, a *console.App, text string) (*api.Configuration, error) {
	if text == "live" {
		return a.API().Config(ctx)
	}
	n, err := configure.ParseVersion(text)
	if err != nil {
		return nil, err
	}
	return a.API().Version(ctx, n)
}

func newHistoryShow(app *console.App) *cobra.Command {
	return &cobra.Command{
		Use:     "show VERSION",
		Short:   "Print an earlier configuration",
		Example: "  crm history show 41",
		Args:    console.Takes(1, 1, "a version"),
		RunE: func(cmd *cobra.Command, args []string) error {
			c, err := versionNamed(cmd.Context(), app, args[0])
			if err != nil {
				return err
			}
			return app.ShowAsIs(c, func() string { return configure.DocumentsText(c.Set()) })
		},
	}
}

func newHistoryDiff(app *console.App) *cobra.Command {
	return &cobra.Command{
		Use:     "diff VERSION [VERSION]",
		Aliases: []string{"wdiff"},
		Short:   "Show what changed between two configurations",
		Long:    "Show what changed between two configurations, object by object; with one version, what changed since.",
		Example: "  crm history diff 41 42\n  crm history diff 41",
		Args:    console.Takes(1, 2, "one or two versions"),
		RunE: func(cmd *cobra.Command, args []string) error {
			var decoded []*config.Decoded
			for _, text := range append(args, "live")[:2] {
				c, err := versionNamed(cmd.Context(), app, text)
				if err != nil {
					return err
				}
				decoded = append(decoded, decodeQuietly(c))
			}
			return configure.ShowChanges(app, config.Diff(decoded[0], decoded[1]))
		},
	}
}

// decodeQuietly reads a configuration that was in force, so it was valid.
func decodeQuietly(c *api.Configuration) *config.Decoded {
	dec, _ := config.Decode(c.Set(), config.Options{NoLints: true})
	return dec
}
