package remotecmd

import (
	"context"
	"io"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/remoteexec"
)

// running is "crm run" with its flags.
type running struct {
	where
	user              string
	live, diff, stdin bool
}

// Run is "crm run".
func Run(app *console.App) *cobra.Command {
	r := &running{}
	cmd := &cobra.Command{
		Use: "run --on NODES [--] COMMAND [ARGUMENT...]", Short: "Run a command on several nodes",
		Long: `Run a command on several nodes concurrently, and group identical output.
A single argument that contains spaces is run by /bin/sh. A timeout, Ctrl-C or a lost
connection kills the command. Its background processes are killed when it exits.

The exit code is the worst one: 102 if a node did not respond, otherwise 124 if a node
timed out, otherwise the highest exit code of the command.`,
		Example: `  crm run --on @all -- systemctl is-active nginx
  crm run --on 'n[1-3]' 'dmesg | tail -3'
  crm run --on @web --live -- journalctl -f -u nginx
  crm run --on @all --diff -- sysctl -a`,
		Annotations:       map[string]string{console.ForeignWords: "yes"},
		Args:              console.Takes(1, -1, "a command"),
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := r.needNodes(); err != nil {
				return err
			}
			if len(args) == 1 && strings.ContainsAny(args[0], " \t\n") {
				args = remoteexec.Shell(args[0])
			}
			return r.run(cmd.Context(), app, args)
		},
	}
	r.addFlags(app, cmd, "")
	f := cmd.Flags()
	f.SetInterspersed(false) // flags after the program's name are its own
	// The global -w finds its optional time by a look at all words, and would so change "ping -w 5".
	f.VarP(&r.timeout, "wait", "w", "the same as --timeout")
	f.Lookup("wait").DefValue = ""
	f.StringVar(&r.user, "as", "", "run the command as this `USER` instead of root")
	f.BoolVar(&r.live, "live", false, "print each line immediately, prefixed with its node")
	f.BoolVar(&r.diff, "diff", false, "show the most common output in full, and the output of other nodes as a diff against it")
	f.BoolVar(&r.stdin, "stdin", false, "give standard input to the command on each node, up to 4MiB")
	return cmd
}

func (r *running) run(ctx context.Context, app *console.App, command []string) (err error) {
	run := remoteexec.Run{Order: r.order(), Command: command, User: r.user, Live: r.live}
	switch {
	case r.live && r.diff:
		return exit.Errorf(exit.Usage, "--diff needs the whole output, so it cannot be combined with --live")
	case slices.ContainsFunc(command, func(word string) bool { return !utf8.ValidString(word) }): // JSON would change it
		return exit.Errorf(exit.Usage, "the command must be valid UTF-8 text; nothing was run")
	case r.stdin:
		if run.Input, err = io.ReadAll(io.LimitReader(app.In, remoteexec.MaxInput+1)); err != nil {
			return console.FileError(err)
		}
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	s := newSession(app)
	if r.live {
		s.take, s.quiet = (&liveOutput{app: app, broken: cancel}).take, true
	}
	answers, err := s.follow(ctx, func() (remoteexec.Outcomes, error) { return app.API().Exec(ctx, run, s.tell) })
	switch {
	case err != nil:
		return err
	case r.live:
		return answers.endLive(app)
	case r.diff:
		return answers.show(app, differences(answers, true))
	}
	return answers.show(app, answers.folded("ok"))
}
