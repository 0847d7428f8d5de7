package rollcmd

import (
	"context"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
)

// starter is a command that begins a roll.
type starter struct {
	app             *console.App
	req             apitypes.RollRequest
	at, with        string
	settle, timeout time.Duration
	dryRun          bool
}

// Roll is "crm roll".
func Roll(app *console.App) *cobra.Command {
	s := &starter{app: app}
	cmd := &cobra.Command{
		Use: "roll [flags] -- COMMAND [ARGUMENT...]", Short: "Run a command on the nodes, or reboot them, one node at a time",
		Long: `Run a command as root on one node after the other. A node is updated only if the cluster keeps
quorum without it and its standby would be safe. It must be healthy again before the next node
starts. The roll stops at the first failure. The cluster runs the roll, so it continues without
this terminal, and the command may restart Holdfast itself.

A single argument that contains spaces is run by /bin/sh. With --with, the command runs in the
directory of that file, whose path is in $HOLDFAST_FILE. -F overrides the same checks as in
'crm node standby', allows stopping services that cannot run elsewhere, and lets the roll run
during maintenance. It never overrides the quorum check.`,
		Example: "  crm roll --drain -- apt-get -y -o Dpkg::Options::=--force-confold upgrade\n  crm roll --with holdfast.deb -- dpkg --force-confold -i holdfast.deb\n  crm roll --on @web --at-once 2 -- /usr/local/bin/deploy",
		RunE: func(cmd *cobra.Command, args []string) error {
			switch {
			case len(args) == 0:
				return exit.Errorf(exit.Usage, "specify what to run: 'crm roll -- COMMAND' or 'crm roll reboot'; 'crm roll status' shows the latest roll")
			case cmd.ArgsLenAtDash() != 0: // or a mistyped "status" would run on all nodes
				return exit.Errorf(exit.Usage, "%.40q is not one of reboot, status, log, resume, skip and abort; to run a command, put it after '--'", args[0])
			case slices.ContainsFunc(args, func(a string) bool { return !utf8.ValidString(a) }): // JSON would change it
				return exit.Errorf(exit.Usage, "the command must be valid UTF-8 text; nothing was done")
			}
			if line := strings.Join(args, " "); (line == "reboot" || line == "systemctl reboot") && s.with == "" {
				s.req.Reboot = true // as a command it would drain nothing, and count as a lost node
			} else {
				s.req.Command, s.req.TimeoutMS = args, s.timeout.Milliseconds()
			}
			return s.start(cmd.Context())
		},
	}
	s.addFlags(cmd)
	s.timeout = time.Hour
	cmd.Flags().BoolVar(&s.req.Drain, "drain", false, "move the services away from each node first")
	cmd.Flags().StringVar(&s.with, "with", "", "copy this `file` to all the nodes first, and remove it afterwards")
	cmd.Flags().Var((*console.Duration)(&s.timeout), "timeout", "kill the command on a node after this time")
	cmd.AddCommand(reboot(app), status(app), log(app), resume(app), skip(app), abort(app))
	return cmd
}

func reboot(app *console.App) *cobra.Command {
	s := &starter{app: app, req: apitypes.RollRequest{Reboot: true}}
	cmd := &cobra.Command{
		Use: "reboot", Short: "Drain and reboot one node after the other",
		Long:    "Drain and reboot one node after the other. Each node has 15 minutes to rejoin, and must be\nhealthy before the next one reboots. The roll continues while this node reboots.",
		Example: "  crm roll reboot\n  crm roll reboot --if-needed --at \"Sun 03:00\"",
		Args:    console.NoArguments,
		RunE:    func(cmd *cobra.Command, _ []string) error { return s.start(cmd.Context()) },
	}
	s.addFlags(cmd)
	cmd.Flags().BoolVar(&s.req.IfNeeded, "if-needed", false, "only nodes that need a reboot according to /run/reboot-required, 'needs-restarting -r' or the kernels in /boot")
	return cmd
}

func (s *starter) addFlags(cmd *cobra.Command) {
	f := cmd.Flags()
	s.settle = 30 * time.Second
	f.StringVar(&s.req.On, "on", "@all", "the `nodes` to update, such as n[1-3], @web or @all!n1")
	f.IntVar(&s.req.AtOnce, "at-once", 1, "update up to this many nodes at a time")
	f.StringVar(&s.at, "at", "", "begin at this `time`: 03:00, \"Sun 03:00\" or \"2030-01-31 03:00\"")
	f.Var((*console.Duration)(&s.settle), "settle", "how long a node must be healthy before the roll continues with the next node")
	f.BoolVarP(&s.dryRun, "dry-run", "n", false, "only show the plan")
	_ = cmd.RegisterFlagCompletionFunc("on", s.app.CompleteNodes) // the flag exists
}

// start shows the plan, asks, and follows the roll.
func (s *starter) start(ctx context.Context) (err error) {
	app, req := s.app, s.req
	if req.AtOnce < 1 {
		return exit.Errorf(exit.Usage, "--at-once must be at least 1")
	}
	if req.NotBefore, err = nextTime(s.at, time.Now()); err != nil {
		return err
	}
	if req.File, err = placeFor(s.with); err != nil {
		return err
	}
	req.Force, req.SettleMS = app.Force, new(s.settle.Milliseconds())
	plan, err := app.API().PlanRoll(ctx, req)
	if err != nil {
		return err
	}
	if s.dryRun || app.Output != console.JSON {
		if err := app.Show(plan, func() string { return planText(plan) }); err != nil || s.dryRun {
			return err
		}
	}
	if err := app.Confirm("", "Begin?"); err != nil {
		return err
	}
	var nodes []string // those that were shown, whatever a group means by now
	for _, n := range plan.Nodes {
		nodes = append(nodes, n.Node)
	}
	req.On = strings.Join(nodes, ",")
	if req.File != "" {
		if err := carry(ctx, app, s.with, req.File, nodes); err != nil {
			return err
		}
	}
	r, err := app.API().StartRoll(ctx, req)
	if err != nil {
		return err
	}
	return follow(ctx, app, r)
}

// nextTime reads a time of day, with a weekday, a date or neither, in the zone of now. It is zero for "".
func nextTime(text string, now time.Time) (time.Time, error) {
	if text == "" {
		return time.Time{}, nil
	}
	for _, layout := range []string{time.RFC3339, "2006-01-02 15:04"} {
		if at, err := time.ParseInLocation(layout, text, now.Location()); err == nil && at.After(now) {
			return at, nil
		} else if err == nil {
			return at, exit.Errorf(exit.Usage, "--at %s is in the past", text)
		}
	}
	words := strings.Fields(strings.ToLower(text))
	if n := len(words); n == 1 || n == 2 && len(words[0]) >= 3 {
		clock, err := time.Parse("15:04", words[n-1])
		for days := 0; err == nil && days <= 7; days++ {
			at := time.Date(now.Year(), now.Month(), now.Day()+days, clock.Hour(), clock.Minute(), 0, 0, now.Location())
			if at.After(now) && (n == 1 || strings.HasPrefix(strings.ToLower(at.Weekday().String()), words[0])) {
				return at, nil
			}
		}
	}
	return time.Time{}, exit.Errorf(exit.Usage, `--at takes a time such as 03:00, "Sun 03:00" or "2030-01-31 03:00", not %.40q`, text)
}
