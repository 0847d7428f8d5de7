package cli

import (
	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/internal/cmd/configure"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/inspect"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/operate"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/setup"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/try"
)

// command is what stands below crm.
type command struct {
	name  string
	build func(*console.App) *cobra.Command
}

// commands are all of them. A new one is one more line here.
func commands() []command {
	return []command{
		{"access", setup.Access},
		{"agent", setup.Agent},
		{"alert", setup.Alert},
		{"apply", configure.Apply},
		{"check", inspect.Check},
		{"cib", configure.CIB},
		{"cluster", setup.Cluster},
		{"completion", newCompletion},
		{"configure", configure.Configure},
		{"dashboard", setup.Dashboard},
		{"demo", try.Demo},
		{"demo-web", try.DemoWeb},
		{"doctor", inspect.Doctor},
		{"explain", inspect.Explain},
		{"export", configure.Export},
		{"fence", operate.Fence},
		{"fence-agent", setup.FenceAgent},
		{"fmt", configure.Fmt},
		{"history", inspect.History},
		{"import", configure.Import},
		{"lab", try.Lab},
		{"lb", operate.LB},
		{"maintenance", operate.Maintenance},
		{"man", newMan},
		{"metrics", inspect.Metrics},
		{"new", configure.New},
		{"node", operate.Node},
		{"options", console.Options},
		{"plan", configure.Plan},
		{"ra", configure.RA},
		{"report", inspect.Report},
		{"resource", operate.Resource},
		{"rollback", configure.Rollback},
		{"sbd", setup.SBD},
		{"sim", try.Sim},
		{"simulate", try.Simulate},
		{"status", inspect.Status},
		{"unit", setup.Unit},
		{"validate", configure.Validate},
		{"version", newVersion},
		{"watch", inspect.Watch},
		{"witness", setup.Witness},
	}
}

// rootFor builds what a command line needs: if it begins with a command, the
// others stay away, which saves a millisecond of twenty.
func rootFor(app *console.App, args []string) *cobra.Command {
	for _, c := range commands() {
		if len(args) > 0 && args[0] == c.name {
			return newTree(app, c)
		}
	}
	return newRoot(app)
}

// newRoot builds the whole tree.
func newRoot(app *console.App) *cobra.Command { return newTree(app, commands()...) }

func newTree(app *console.App, list ...command) *cobra.Command {
	app.Version = Version
	shell := &shellFlags{}
	root := &cobra.Command{
		Use:   "crm",
		Short: "Keep services running on a cluster of machines",
		Long: `Keep services running on a cluster of machines. On a terminal, crm without a
command is a shell with the same commands in levels; lines from a pipe are commands, too.`,
		Example:       "  crm status\n  crm resource move web n2\n  crm -f lines.txt\n  crm configure < lines.txt",
		Args:          console.NoArguments,
		RunE:          func(cmd *cobra.Command, _ []string) error { return runRoot(app, cmd, shell) },
		SilenceErrors: true,
		SilenceUsage:  true,
	}
	root.SetIn(app.In)
	root.SetOut(console.Prose(app.Out))
	root.SetErr(console.Prose(app.Err))
	root.SetFlagErrorFunc(func(cmd *cobra.Command, err error) error {
		return exit.Errorf(exit.Usage, "%w (see: %s --help)", err, cmd.CommandPath())
	})
	root.CompletionOptions.DisableDefaultCmd = true
	app.AddGlobalFlags(root)
	root.Flags().StringVarP(&shell.file, "file", "f", "", "carry out the lines of a file, - for standard input")
	root.Flags().StringP("draft", "c", "", "before the command: work on this draft (see: crm cib --help)")
	root.Flags().BoolVar(&shell.goOn, "keep-going", false, "with -f: go on after a line that failed")
	for _, c := range list {
		cmd := c.build(app)
		if cmd.RunE == nil {
			cmd.RunE = func(cmd *cobra.Command, _ []string) error { return runLevel(app, cmd) }
		}
		root.AddCommand(cmd)
	}
	return root
}
