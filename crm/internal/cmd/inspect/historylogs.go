package inspect

import (
	"context"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/node/nodelog"
	"github.com/holdfast-ha/holdfast/internal/plain"
)

// logLine is a line of one node's log.
type logLine struct {
	Node string `json:"node"`
	nodelog.Line
}

func newHistoryLogs(app *console.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "logs [NODE…]",
		Short: "Merge the logs of the daemons of all nodes",
		Long: `Merge the logs of the daemons, of all nodes or of some, by the time on each node's clock.
They come over the cluster's own connections. A node that does not answer is named.`,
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
			out = append(out, "nothing from "+r.Node+": "+r.Missing)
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
