package cli

import (
	"context"
	"fmt"
	"io"
	"os/signal"
	"path/filepath"
	"syscall"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/callback"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/replaced"
	"github.com/holdfast-ha/holdfast/crm/shell"
	"github.com/holdfast-ha/holdfast/fencing/hostagent"
)

// Version is the version of this program. A release sets it when it links.
var Version = "0.1.0-devel"

// Main runs one command line, the program's name first, and returns the exit
// code of the process. Under the name fence_hosts the program is that fence
// agent, and under those of package callback it is one of Pacemaker's commands.
func Main(args []string, in io.Reader, out, errs io.Writer) int {
	learnVersion()
	if len(args) > 0 && filepath.Base(args[0]) == "fence_hosts" {
		return hostagent.Main(in, out, errs, args[1:])
	}
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGINT, syscall.SIGTERM)
	defer stop()
	context.AfterFunc(ctx, stop) // a second signal ends what does not listen
	app := NewApp(in, out, errs)
	if len(args) > 0 && callback.Knows(args[0]) {
		return callback.Main(ctx, args, app.Socket, out, errs)
	}
	if len(args) > 0 {
		args = args[1:]
	}
	return int(runLine(ctx, app, args))
}

// Run runs one command line and prints what went wrong.
func (a *App) Run(ctx context.Context, args []string) ExitCode { return runLine(ctx, a, args) }

// runLine runs one command line and prints what went wrong.
func runLine(ctx context.Context, a *App, args []string) ExitCode {
	if args == nil {
		args = []string{} // for cobra nil means os.Args
	}
	a.usePreferences()
	root := rootFor(a, args)
	if err := execute(ctx, a, root, args); err != nil {
		return a.fail(ctx, args, withAdvice(root, args, err))
	}
	return ExitOK
}

// command is what stands below crm.
type command struct {
	name  string
	build func(*App) *cobra.Command
}

// commands are all of them. A new one is one more line here.
func commands() []command {
	return []command{
		{"access", newAccess},
		{"agent", newAgent},
		{"alert", newAlert},
		{"apply", newApply},
		{"check", newCheck},
		{"cib", newCIB},
		{"cluster", newCluster},
		{"completion", newCompletion},
		{"configure", newConfigure},
		{"dashboard", newDashboard},
		{"demo", newDemo},
		{"demo-web", newDemoWeb},
		{"doctor", newDoctor},
		{"explain", newExplain},
		{"export", newExport},
		{"fence", newFence},
		{"fence-agent", newFenceAgent},
		{"fmt", newFmt},
		{"history", newHistory},
		{"import", newImport},
		{"lab", newLab},
		{"lb", newLB},
		{"maintenance", newMaintenance},
		{"man", newMan},
		{"metrics", newMetrics},
		{"new", newNew},
		{"node", newNode},
		{"options", newOptions},
		{"plan", newPlan},
		{"ra", newRA},
		{"report", newReport},
		{"resource", newResource},
		{"rollback", newRollback},
		{"sbd", newSBD},
		{"sim", newSim},
		{"simulate", newSimulate},
		{"status", newStatus},
		{"unit", newUnit},
		{"validate", newValidate},
		{"version", newVersion},
		{"watch", newWatch},
		{"witness", newWitness},
	}
}

// rootFor builds what a command line needs: if it begins with a command, the
// others stay away, which saves a millisecond of twenty.
func rootFor(app *App, args []string) *cobra.Command {
	for _, c := range commands() {
		if len(args) > 0 && args[0] == c.name {
			return newTree(app, c)
		}
	}
	return newRoot(app)
}

// newRoot builds the whole tree.
func newRoot(app *App) *cobra.Command { return newTree(app, commands()...) }

func newTree(app *App, list ...command) *cobra.Command {
	app.version = Version
	shell := &shellFlags{}
	root := &cobra.Command{
		Use:   "crm",
		Short: "Keep services running on a cluster of machines",
		Long: `Keep services running on a cluster of machines. On a terminal, crm without a
command is a shell with the same commands in levels; lines from a pipe are commands, too.`,
		Example:       "  crm status\n  crm resource move web n2\n  crm -f lines.txt\n  crm configure < lines.txt",
		Args:          noArguments,
		RunE:          func(cmd *cobra.Command, _ []string) error { return runRoot(app, cmd, shell) },
		SilenceErrors: true,
		SilenceUsage:  true,
	}
	root.SetIn(app.In)
	root.SetOut(prose(app.Out))
	root.SetErr(prose(app.Err))
	root.SetFlagErrorFunc(func(cmd *cobra.Command, err error) error {
		return exitf(ExitUsage, "%w (see: %s --help)", err, cmd.CommandPath())
	})
	root.CompletionOptions.DisableDefaultCmd = true
	app.globalFlags(root)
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

func (a *App) globalFlags(root *cobra.Command) {
	f := root.PersistentFlags()
	f.VarP(&a.Output, "output", "o", "print results as text or json")
	f.BoolVarP(&a.Yes, "yes", "y", a.Yes, "answer every question with yes")
	f.BoolVarP(&a.Force, "force", "F", a.Force, "override the safety check that the error names")
	f.VarP(&a.Wait, "wait", "w", "wait until a change has had its effect, at most this long: -w 90s")
	f.Lookup("wait").NoOptDefVal = "forever"
	f.BoolVar(&a.NoWait, "no-wait", a.NoWait, "return as soon as a change is accepted")
	f.BoolVar(&a.probe, "probe-first", a.probe, "with --no-wait: still probe the nodes before a maintenance ends")
	_ = f.MarkHidden("probe-first") // it exists; Pacemaker's commands pass it
	f.StringVar(&a.Socket, "socket", a.Socket, "the daemon's control socket (HOLDFAST_SOCKET)")
	f.StringVar(&a.remote.servers, "server", a.remote.servers, "nodes to ask over the network: ADDRESS[,ADDRESS…] (HOLDFAST_SERVER)")
	f.StringVar(&a.remote.certificate, "certificate", a.remote.certificate, "ask over the network, with this file of 'crm access issue' (HOLDFAST_CERTIFICATE)")
	noColor := f.Bool("no-color", false, "no colours")
	root.PersistentPreRun = func(*cobra.Command, []string) {
		a.useWaitPreference(root)
		a.preferSocket(root)
		if *noColor {
			a.Color, a.ErrColor = false, false
		}
	}
}

// noArguments refuses arguments: for a command with children they are names of
// commands that do not exist.
func noArguments(cmd *cobra.Command, args []string) error {
	if len(args) == 0 {
		return nil
	}
	if !cmd.HasAvailableSubCommands() {
		return exitf(ExitUsage, "%s takes no arguments, but got %q", cmd.CommandPath(), args[0])
	}
	hint := fmt.Sprintf("see: %s --help", cmd.CommandPath())
	if other := replaced.By(cmd.CommandPath(), args[0]); other != "" {
		hint = other
	} else if near := shell.Nearest(cmd, args[0]); near != "" {
		hint = "did you mean " + near + "?"
	}
	return exitf(ExitUsage, "%s has no command %q (%s)", cmd.CommandPath(), args[0], hint)
}

// noun is a command that only holds others. The tree makes it a level of the shell.
func noun(use, short string, commands ...*cobra.Command) *cobra.Command {
	cmd := &cobra.Command{Use: use, Short: short, Args: noArguments}
	cmd.AddCommand(commands...)
	return cmd
}

// takes refuses a wrong number of arguments and says what is wanted. most < 0
// is without limit.
func takes(least, most int, what string) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		switch {
		case len(args) < least:
			return exitf(ExitUsage, "%s needs %s (see: %s --help)", cmd.CommandPath(), what, cmd.CommandPath())
		case most >= 0 && len(args) > most:
			return exitf(ExitUsage, "%s takes %s, and %q is too much (see: %s --help)", cmd.CommandPath(), what, args[most], cmd.CommandPath())
		}
		return nil
	}
}
