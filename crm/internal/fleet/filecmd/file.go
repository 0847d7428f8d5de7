package filecmd

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/configure"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/groups"
	"github.com/holdfast-ha/holdfast/internal/lists"
)

// File is "crm file".
func File(app *console.App) *cobra.Command {
	cmd := console.Noun("file", "Manage the files that the configuration distributes to the nodes", newStatus(app), newDiff(app), newTake(app), newRepair(app))
	cmd.Example = "  crm file status\n  crm file diff /etc/chrony/chrony.conf"
	return cmd
}

func newStatus(app *console.App) *cobra.Command {
	return &cobra.Command{
		Use:     "status",
		Aliases: []string{"list"},
		Short:   "Compare the files on each node with the configuration",
		Long:    "Compare the files on each node with the configuration. The exit code is 1 if a file on an online node is not as configured.",
		Example: "  crm file status",
		Args:    console.NoArguments,
		RunE: func(cmd *cobra.Command, _ []string) error {
			all, err := app.API().Files(cmd.Context())
			if err != nil {
				return err
			}
			if err := app.Show(all, func() string { return filesText(all) }); err != nil {
				return err
			}
			if slices.ContainsFunc(all, func(f apitypes.File) bool { return slices.ContainsFunc(f.Nodes, apitypes.Copy.Faulty) }) {
				return &exit.Error{Code: exit.Failure}
			}
			return nil
		},
	}
}

func filesText(all []apitypes.File) string {
	if len(all) == 0 {
		return "The configuration has no file blocks.\n"
	}
	rows := [][]string{{"FILE", "VERSION", "NODES"}}
	for _, f := range all {
		rows = append(rows, beside([]string{f.Path, fmt.Sprint(f.Version)}, apitypes.FoldCopies(f.Nodes))...)
	}
	return console.Table(rows)
}

// beside makes a row for each line, of which only the first has the cells.
func beside(cells, lines []string) (rows [][]string) {
	if len(lines) == 0 {
		lines = []string{"none"}
	}
	for _, line := range lines {
		rows, cells = append(rows, append(cells, line)), make([]string, len(cells))
	}
	return rows
}

// aboutFile makes a command for one file on some nodes: by default those that do not have it as they should.
func aboutFile(app *console.App, cmd *cobra.Command, flag string, run func(ctx context.Context, path string, nodes []string) error) *cobra.Command {
	var on string
	cmd.Args = console.Takes(1, 1, "the path of a file")
	cmd.ValidArgsFunction = console.CompleteOne(app.Offer(func(ctx context.Context, a *console.App, _ []string) []string {
		all, _ := a.API().Files(ctx) // completion offers what it can
		return lists.Map(all, func(f apitypes.File) string { return f.Path })
	}))
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		nodes, err := nodesOf(cmd.Context(), app, args[0], on)
		if err != nil {
			return err
		}
		return run(cmd.Context(), args[0], nodes)
	}
	cmd.Flags().StringVar(&on, flag, "", "the nodes to act on (default: nodes where the file differs from the configuration)")
	_ = cmd.RegisterFlagCompletionFunc(flag, app.CompleteNodes) // the flag exists
	return cmd
}

func nodesOf(ctx context.Context, app *console.App, path, on string) ([]string, error) {
	if on != "" {
		st, err1 := app.API().State(ctx)
		c, err2 := app.API().Cluster(ctx)
		if err := cmp.Or(err1, err2); err != nil {
			return nil, err
		}
		return groups.Resolve(on, st, *c)
	}
	all, err := app.API().Files(ctx)
	if err != nil {
		return nil, err
	}
	i := slices.IndexFunc(all, func(f apitypes.File) bool { return f.Path == path })
	if i < 0 {
		return nil, exit.Errorf(exit.NoSuchObject, "the configuration has no file %s: see 'crm file status'", path)
	}
	return lists.Map(lists.Filter(all[i].Nodes, apitypes.Copy.Faulty), func(c apitypes.Copy) string { return c.Node }), nil
}

const allRight = "The file matches the configuration on all online nodes.\n"

func newDiff(app *console.App) *cobra.Command {
	return aboutFile(app, &cobra.Command{
		Use:     "diff PATH",
		Short:   "Show how a file on the nodes differs from the configuration",
		Example: "  crm file diff /etc/chrony/chrony.conf --on n3",
	}, "on", func(ctx context.Context, path string, nodes []string) error {
		all, text := []apitypes.FileDifference{}, ""
		for _, node := range nodes {
			d, err := app.API().CompareFile(ctx, path, node)
			if err != nil {
				return err
			}
			d.Content = nil
			all, text = append(all, *d), text+node+":\n"+cmp.Or(strings.Join(d.Lines, "\n"), "equal")+"\n"
		}
		return app.Show(all, func() string { return cmp.Or(text, allRight) })
	})
}

func newRepair(app *console.App) *cobra.Command {
	return aboutFile(app, &cobra.Command{
		Use:     "repair PATH",
		Short:   "Undo a manual change to a file, or rerun its failed 'then' action",
		Long:    "Undo a manual change to a file, or rerun its failed 'then' action. Each node saves the\nreplaced file under /var/lib/holdfast/replaced.",
		Example: "  crm file repair /etc/chrony/chrony.conf",
	}, "on", func(ctx context.Context, path string, nodes []string) error {
		all := []apitypes.Copy{}
		for _, node := range nodes {
			c, err := app.API().RepairFile(ctx, path, node)
			if err != nil {
				return err
			}
			all = append(all, *c)
		}
		err := app.Show(all, func() string { return cmp.Or(console.WithEnd(strings.Join(apitypes.FoldCopies(all), "\n")), allRight) })
		if err == nil && slices.ContainsFunc(all, apitypes.Copy.Faulty) {
			return &exit.Error{Code: exit.Failure}
		}
		return err
	})
}

func newTake(app *console.App) *cobra.Command {
	return aboutFile(app, &cobra.Command{
		Use:     "take PATH",
		Short:   "Copy a node's version of a file into the configuration",
		Long:    "Copy a node's version of a file into the configuration, and thus to all nodes. The plan is\nshown first. Templates are not supported; mode and owner stay as configured.",
		Example: "  crm file take /etc/chrony/chrony.conf --from n3",
	}, "from", func(ctx context.Context, path string, nodes []string) error {
		if len(nodes) != 1 {
			return exit.Errorf(exit.Usage, "the file differs on %d nodes: select one with --from", len(nodes))
		}
		d, err := app.API().CompareFile(ctx, path, nodes[0])
		if err != nil {
			return err
		}
		return configure.EditConfig(ctx, app, "taken from "+nodes[0], func(set config.Set) (config.Set, []string, error) {
			set, source, err := config.WithContent(set, path, d.Content)
			return set, []string{"Change " + cmp.Or(source, "your copy of the document") + " too, or the next apply will undo this change."}, err
		})
	})
}
