package cli

import (
	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/internal/cmd/configure"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/drill"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/inspect"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/keys"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/lock"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/operate"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/setup"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/try"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/filecmd"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/remotecmd"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/rollcmd"
	"github.com/holdfast-ha/holdfast/crm/internal/jobs/jobcmd"
	"github.com/holdfast-ha/holdfast/crm/internal/service/db/dbcmd"
	"github.com/holdfast-ha/holdfast/crm/internal/service/lb/lbcmd"
	"github.com/holdfast-ha/holdfast/crm/internal/sites/sitecmd"
)

// command is what stands directly below crm.
type command struct {
	name  string
	build func(*console.App) *cobra.Command
}

// A task is a group of commands in the help, the manual page and the reference.
type task struct {
	title    string
	commands []command
}

// tasks lists all commands. A new one is one more row here.
func tasks() []task {
	return []task{
		{"Inspect the cluster", []command{
			{"status", inspect.Status},
			{"watch", inspect.Watch},
			{"top", inspect.Top},
			{"explain", inspect.Explain},
			{"doctor", inspect.Doctor},
			{"check", inspect.Check},
			{"history", inspect.History},
			{"report", inspect.Report},
			{"dashboard", setup.Dashboard},
			{"metrics", inspect.Metrics},
		}},
		{"Operate", []command{
			{"resource", operate.Resource},
			{"node", operate.Node},
			{"maintenance", operate.Maintenance},
			{"ticket", sitecmd.Ticket},
			{"db", dbcmd.DB},
			{"site", sitecmd.Site},
			{"job", jobcmd.Job},
			{"lb", lbcmd.LB},
			{"fence", operate.Fence},
			{"drill", drill.Drill},
		}},
		{"Work on several nodes", []command{
			{"run", remotecmd.Run},
			{"cp", remotecmd.Copy},
			{"get", remotecmd.Get},
			{"diff", remotecmd.Diff},
			{"file", filecmd.File},
			{"secret", filecmd.Secret},
			{"roll", rollcmd.Roll},
		}},
		{"Serve applications", []command{
			{"kv", keys.KV},
			{"zk", keys.ZK},
			{"lock", lock.Lock},
		}},
		{"Change the configuration", []command{
			{"new", configure.New},
			{"validate", configure.Validate},
			{"plan", configure.Plan},
			{"apply", configure.Apply},
			{"rollback", configure.Rollback},
			{"configure", configure.Configure},
			{"cib", configure.CIB},
			{"fmt", configure.Fmt},
			{"import", configure.Import},
			{"export", configure.Export},
			{"ra", configure.RA},
		}},
		{"Set up a cluster", []command{
			{"cluster", setup.Cluster},
			{"witness", setup.Witness},
			{"access", setup.Access},
			{"alert", setup.Alert},
			{"sbd", setup.SBD},
			{"unit", setup.Unit},
			{"agent", setup.Agent},
			{"fence-agent", setup.FenceAgent},
		}},
		{"Try things without a real cluster", []command{
			{"demo", try.Demo},
			{"demo-web", try.DemoWeb},
			{"lab", try.Lab},
			{"simulate", try.Simulate},
			{"sim", try.Sim},
		}},
		{"About this program", []command{
			{"options", console.Options},
			{"completion", newCompletion},
			{"man", newMan},
			{"version", newVersion},
		}},
	}
}

// rootFor builds the tree for a command line. If that begins with a command, the others are left out,
// which saves a millisecond of twenty.
func rootFor(app *console.App, args []string) *cobra.Command {
	for _, t := range tasks() {
		for _, c := range t.commands {
			if len(args) > 0 && args[0] == c.name {
				return newTree(app, task{t.title, []command{c}})
			}
		}
	}
	return newRoot(app)
}

// newRoot builds the whole tree.
func newRoot(app *console.App) *cobra.Command { return newTree(app, tasks()...) }

func newTree(app *console.App, list ...task) *cobra.Command {
	app.Version = programVersion()
	shell := &shellFlags{}
	root := &cobra.Command{
		Use:   "crm",
		Short: "Keep services running on a cluster of machines",
		Long: `Keep services running on a cluster of machines. On a terminal, crm without a command
starts an interactive shell with the same commands. It also reads commands from a pipe.`,
		Example:       "  crm status\n  crm resource move web n2\n  crm -f lines.txt\n  crm configure < lines.txt",
		Args:          console.NoArguments,
		RunE:          func(cmd *cobra.Command, _ []string) error { return runRoot(app, cmd, shell) },
		SilenceErrors: true,
		SilenceUsage:  true,
	}
	root.SetIn(app.In)
	root.SetOut(console.Prose(app.Out))
	root.SetErr(console.Prose(app.Err))
	root.SetFlagErrorFunc(console.WrongFlag)
	root.CompletionOptions.DisableDefaultCmd = true
	app.AddGlobalFlags(root)
	root.Flags().StringVarP(&shell.file, "file", "f", "", "run the commands in a file, - for standard input")
	root.Flags().StringP("draft", "c", "", "work on this draft; must precede the command (see: crm cib --help)")
	root.Flags().BoolVar(&shell.goOn, "keep-going", false, "with -f: continue after a command fails")
	for _, t := range list {
		group := &cobra.Group{ID: t.title, Title: t.title + ":"}
		root.AddGroup(group)
		root.SetHelpCommandGroupID(group.ID) // the last one
		for _, c := range t.commands {
			cmd := c.build(app)
			if cmd.GroupID = group.ID; cmd.RunE == nil {
				cmd.RunE = func(cmd *cobra.Command, _ []string) error { return runLevel(app, cmd) }
			}
			root.AddCommand(cmd)
		}
	}
	return root
}
