package inspect

import (
	"context"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/configure"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/node/nodelog"
	"github.com/holdfast-ha/holdfast/internal/plain"
)

// History is "crm history".
func History(app *console.App) *cobra.Command {
	cmd := console.Noun("history", "Show past events, configuration changes and earlier versions",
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
		Short:   "List the stored configuration versions, newest first",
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
			return app.ShowAsIs(c, func() string { return app.Source(configure.DocumentsText(c.Set())) })
		},
	}
}

func newHistoryDiff(app *console.App) *cobra.Command {
	return &cobra.Command{
		Use:     "diff VERSION [VERSION]",
		Aliases: []string{"wdiff"},
		Short:   "Show what changed between two configurations",
		Long:    "Show what changed between two configuration versions, object by object. A single version is compared with the active configuration.",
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

// logLine is a line of one node's log.
type logLine struct {
	Node string `json:"node"`
	nodelog.Line
}

func newHistoryLogs(app *console.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "logs [NODE…]",
		Short: "Merge the logs of the daemons of all nodes",
		Long: `Merge the daemon logs of all or some nodes, ordered by each node's own timestamps. The logs
are fetched over the cluster's own connections. Nodes that do not respond are reported.`,
		Example:           "  crm history logs\n  crm history logs n1 n2 --since 22:00 --until 22:10",
		ValidArgsFunction: app.CompleteNodes,
	}
	period := console.PeriodFlags(cmd, "1h")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		p, err := period()
		if err != nil {
			return err
		}
		return showLogs(cmd.Context(), app, api.ReportQuery{Period: p, Nodes: args})
	}
	return cmd
}

func showLogs(ctx context.Context, a *console.App, q api.ReportQuery) error {
	reports, err := a.API().Reports(ctx, q)
	if err != nil {
		return err
	}
	for _, gap := range gapsOf(reports) {
		a.Note("%s", gap)
	}
	lines := mergedLog(reports)
	return a.ShowAsIs(lines, func() string { return logText(lines) })
}

// gapsOf names the nodes whose part is missing or incomplete.
func gapsOf(reports []api.NodeReport) []string {
	var out []string
	for _, r := range reports {
		if r.Missing != "" {
			out = append(out, "no log from "+r.Node+": "+r.Missing)
		} else if r.Log.Note != "" {
			out = append(out, "the log of "+r.Node+" is incomplete: "+r.Log.Note)
		}
	}
	return out
}

func mergedLog(reports []api.NodeReport) []logLine {
	lines := []logLine{}
	for _, r := range reports {
		for _, l := range r.Log.Lines {
			lines = append(lines, logLine{r.Node, l})
		}
	}
	slices.SortStableFunc(lines, func(a, b logLine) int { return a.At.Compare(b.At) })
	return lines
}

func logText(lines []logLine) string {
	if len(lines) == 0 {
		return "Nothing was logged in that time.\n"
	}
	var b strings.Builder
	for _, l := range lines {
		b.WriteString(l.At.UTC().Format("2006-01-02 15:04:05.000 MST ") + plain.OneLine(l.Node+" "+l.Text) + "\n")
	}
	return b.String()
}
