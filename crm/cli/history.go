package cli

import (
	"context"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/config"
)

// newHistory is "crm history".
func newHistory(app *App) *cobra.Command {
	cmd := noun("history", "See what happened and why, who changed what, and earlier configurations",
		newHistoryEvents(app), newHistoryVersions(app), newHistoryShow(app), newHistoryDiff(app),
		newHistoryTransitions(app), newHistoryTransition(app), newHistoryLogs(app),
		newHistoryOf(app, "resource", app.completeResources), newHistoryOf(app, "node", app.completeNodes))
	cmd.RunE = tellEvents(app, cmd)
	cmd.Example = "  crm history --since 3h --resource web\n  crm history -f\n  crm history versions\n  crm history diff 41 42"
	return cmd
}

func newHistoryVersions(app *App) *cobra.Command {
	return &cobra.Command{
		Use:     "versions",
		Short:   "List the configurations that are kept, newest first",
		Example: "  crm history versions",
		Args:    noArguments,
		RunE: func(cmd *cobra.Command, _ []string) error {
			list, err := app.API().Versions(cmd.Context())
			if err != nil {
				return err
			}
			return app.show(list, func() string {
				rows := [][]string{{"VERSION", "AT", "AUTHOR", "COMMENT"}}
				for _, v := range list {
					rows = append(rows, []string{strconv.FormatInt(v.Version, 10), stamp(v.At), v.Author, v.Comment})
				}
				return table(rows)
			})
		},
	}
}

func parseVersion(text string) (int64, error) {
	n, err := strconv.ParseInt(text, 10, 64)
	if err != nil || n < 1 {
		return 0, exitf(ExitUsage, "%q is no version number: see 'crm history versions'", text)
	}
	return n, nil
}

// versionNamed is the configuration with a number, or the "live" one.
func versionNamed(ctx context.Context, a *App, text string) (*api.Configuration, error) {
	if text == "live" {
		return a.API().Config(ctx)
	}
	n, err := parseVersion(text)
	if err != nil {
		return nil, err
	}
	return a.API().Version(ctx, n)
}

func newHistoryShow(app *App) *cobra.Command {
	return &cobra.Command{
		Use:     "show VERSION",
		Short:   "Print an earlier configuration",
		Example: "  crm history show 41",
		Args:    takes(1, 1, "a version"),
		RunE: func(cmd *cobra.Command, args []string) error {
			c, err := versionNamed(cmd.Context(), app, args[0])
			if err != nil {
				return err
			}
			return app.showAsIs(c, func() string { return documentsText(c.Set()) })
		},
	}
}

func newHistoryDiff(app *App) *cobra.Command {
	return &cobra.Command{
		Use:     "diff VERSION [VERSION]",
		Aliases: []string{"wdiff"},
		Short:   "Show what changed between two configurations",
		Long:    "Show what changed between two configurations, object by object; with one version, what changed since.",
		Example: "  crm history diff 41 42\n  crm history diff 41",
		Args:    takes(1, 2, "one or two versions"),
		RunE: func(cmd *cobra.Command, args []string) error {
			var decoded []*config.Decoded
			for _, text := range append(args, "live")[:2] {
				c, err := versionNamed(cmd.Context(), app, text)
				if err != nil {
					return err
				}
				decoded = append(decoded, decodeQuietly(c))
			}
			return showChanges(app, config.Diff(decoded[0], decoded[1]))
		},
	}
}

// decodeQuietly reads a configuration that was in force, so it was valid.
func decodeQuietly(c *api.Configuration) *config.Decoded {
	dec, _ := config.Decode(c.Set(), config.Options{NoLints: true})
	return dec
}
