package inspect

import (
	"context"
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/internal/node/nodelog"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/metrics"
	"github.com/holdfast-ha/holdfast/internal/nearest"
	"github.com/holdfast-ha/holdfast/internal/plain"
	"github.com/holdfast-ha/holdfast/internal/screen"
)

// Top is "crm top".
func Top(app *console.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "top [NODE|RESOURCE]",
		Short: "Show the current and past load of nodes and resources",
		Long: `Show the CPU, memory, pressure, disk and network usage of all nodes, and the usage of each
resource. With a name, show all metrics of that node or resource. The graphs show the
peaks of the last hour, or of any period within the last year.

On a terminal, the display fills the screen and refreshes every ten seconds; q quits.
In a pipe, with -o json or with --until, the output is printed once.`,
		Example: "  crm top\n  crm top n2\n  crm top db --since 7d\n  crm top --since 02:00 --until 04:00",
		Args:    console.Takes(0, 1, "at most one node or resource"),
		ValidArgsFunction: console.CompleteOne(func(cmd *cobra.Command, args []string, prefix string) ([]string, cobra.ShellCompDirective) {
			names := app.Names(cmd)
			return console.Matching(slices.Concat(names.Nodes, console.Described(names.Resources, names.Objects)), args, prefix), console.WordsOnly
		}),
	}
	period := console.PeriodFlags(cmd, "1h")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		p, err := period()
		if err != nil {
			return err
		}
		q, err := topQuery(cmd.Context(), app, p, args)
		if err != nil {
			return err
		}
		first, err := askTop(cmd.Context(), app, q)
		if err != nil {
			return err
		}
		in, _ := app.In.(*os.File)
		out, _ := app.Out.(*os.File)
		if app.Output == console.JSON || !p.Until.IsZero() || !app.Interactive || !app.Terminal || os.Getenv("TERM") == "dumb" || in == nil || out == nil {
			return app.ShowAsIs(first, first.text)
		}
		s, err := screen.Open(in, out)
		if err != nil {
			return fmt.Errorf("cannot show the metrics on this terminal: %w", err)
		}
		defer s.Close()
		followTop(cmd.Context(), app, s, first)
		return nil
	}
	return cmd
}

// top is what the command shows.
type top struct {
	Latest *metrics.Latest `json:"latest"`
	Graphs *metrics.Graphs `json:"graphs"`

	query metrics.Query
}

// graphWidth leaves room for the words around a graph in 80 columns.
const graphWidth = 24

func topQuery(ctx context.Context, a *console.App, p nodelog.Period, args []string) (metrics.Query, error) {
	q := metrics.Query{Span: time.Since(p.Since).Round(time.Second), Until: p.Until}
	if !p.Until.IsZero() {
		q.Span = p.Until.Sub(p.Since)
	}
	if q.Span < metrics.Shortest || q.Span > metrics.Longest {
		return q, exit.Errorf(exit.Usage, "the period between --since and --until (default: now) must be at least a minute and at most a year")
	}
	if a.Output != console.JSON {
		q.Points = graphWidth
	}
	if len(args) == 0 {
		if a.Output != console.JSON {
			q.Metrics = []metrics.Metric{metrics.CPU, metrics.Memory, metrics.MemoryPressure, metrics.IOPressure}
		}
		return q, nil
	}
	names, err := a.API().Names(ctx)
	switch {
	case err != nil:
		return q, err
	case slices.Contains(names.Nodes, args[0]):
		q.Nodes = args
	case slices.Contains(names.Resources, args[0]):
		q.Resource = args[0]
	default:
		hint := "'crm status' lists them"
		if near := nearest.Name(args[0], slices.Concat(names.Nodes, names.Resources)); near != "" {
			hint = "did you mean " + near + "?"
		}
		return q, exit.Errorf(exit.NoSuchObject, "there is no node or resource %s: %s", plain.OneLine(args[0]), hint)
	}
	return q, nil
}

func askTop(ctx context.Context, a *console.App, q metrics.Query) (t top, err error) {
	t.query = q
	if t.Latest, err = a.API().LatestFigures(ctx, q.Nodes...); err == nil {
		t.Graphs, err = a.API().Figures(ctx, q)
	}
	return t, err
}

// followTop asks again shortly after each measurement.
func followTop(ctx context.Context, a *console.App, s *screen.Screen, last top) {
	for text := last.text(); ; {
		s.Show(text)
		select {
		case <-time.After(time.Until(time.Now().Truncate(metrics.Interval).Add(metrics.Interval + 2500*time.Millisecond))):
		case <-s.Done():
			return
		case <-ctx.Done():
			return
		}
		if next, err := askTop(ctx, a, last.query); err != nil {
			text = fmt.Sprintf("%s: %v\n\nLast known metrics:\n\n%s", console.Stamp(time.Now()), err, last.text())
		} else {
			last, text = next, next.text()
		}
	}
}
