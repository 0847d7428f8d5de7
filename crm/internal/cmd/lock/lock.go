package lock

import (
	"context"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
)

// options are those of one 'crm lock'.
type options struct {
	name   string
	argv   []string
	ttl    console.Duration
	noWait bool
	wait   time.Duration // 0 is without limit
	busy   uint8         // the exit code if the lock is not had
}

// Lock is "crm lock".
func Lock(app *console.App) *cobra.Command {
	o := options{ttl: console.Duration(30 * time.Second)}
	cmd := &cobra.Command{
		Use:   "lock NAME -- COMMAND [ARGUMENT...]",
		Short: "Run a command while holding a cluster-wide lock",
		Long: `Wait for a lock, and run a command while holding it, as flock(1) does on one machine. The lock
is released only when all processes of the command have exited, or their node is off.
Processes that the command leaves behind are killed. HOLDFAST_LOCK_TOKEN contains a number
that increases with each new holder.

The exit code is the command's. It is 75 if the lock is not acquired with --no-wait or within
the -w timeout, 69 if the lock was lost, and 126 or 127 if the command cannot be run.`,
		Example: "  crm lock nightly -- /usr/local/bin/reindex --all\n  crm lock --no-wait -E 0 backup -- backup.sh\n  crm lock -w 5m schema -- sh -c 'migrate --token $HOLDFAST_LOCK_TOKEN'",
		ValidArgsFunction: func(cmd *cobra.Command, args []string, prefix string) ([]string, cobra.ShellCompDirective) {
			if len(args) > 0 {
				return nil, cobra.ShellCompDirectiveDefault
			}
			return app.Offer(names)(cmd, args, prefix)
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			switch {
			case len(args) == 0:
				return cmd.Help()
			case cmd.ArgsLenAtDash() != 1 || len(args) < 2:
				return console.WrongWords(cmd)
			case app.IsRemote():
				return exit.Errorf(exit.Usage, "crm lock must run directly on a cluster node, without --server, --certificate, HOLDFAST_SERVER and HOLDFAST_CERTIFICATE")
			case app.InShell: // the daemon ends the children of the process that has asked
				return exit.Errorf(exit.Usage, "crm lock needs a process of its own: run it from the system's shell, not from the crm shell")
			}
			o.name, o.argv = args[0], args[1:]
			o.noWait = app.NoWait && cmd.Flags().Changed("no-wait") // the preferences are about changes
			if cmd.Flags().Changed("wait") {
				o.wait = time.Duration(app.Wait)
			}
			return run(app, o)
		},
	}
	cmd.Flags().Var(&o.ttl, "ttl", "kill the command after crm has been suspended, disconnected from the daemon, or without quorum for this long")
	cmd.Flags().Uint8VarP(&o.busy, "conflict-exit-code", "E", uint8(exit.Busy), "the exit code if the lock is not acquired with --no-wait or -w")
	cmd.AddCommand(list(app))
	return cmd
}

func names(ctx context.Context, app *console.App, _ []string) (all []string) {
	locks, _ := app.API().Locks(ctx) // without a daemon there are none
	for _, l := range locks {
		all = append(all, l.Name)
	}
	return all
}

func list(app *console.App) *cobra.Command {
	return &cobra.Command{
		Use:   "list",
		Short: "List the locks with their holders and waiters",
		Long: `List the locks with their holders and waiters. Locks of etcd clients are not guarded: they
are released when their lease expires. Only users with the role "all" see them.`,
		Example:           "  crm lock list\n  crm lock list -o json",
		Args:              console.NoArguments,
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(cmd *cobra.Command, _ []string) error {
			locks, err := app.API().Locks(cmd.Context())
			if err != nil {
				return err
			}
			return app.ShowAsIs(locks, func() string { return table(locks, time.Now()) })
		},
	}
}

func table(locks []apitypes.Lock, now time.Time) string {
	if len(locks) == 0 {
		return "nobody holds a lock\n"
	}
	rows, waits := [][]string{{"NAME", "STATE", "WHO", "TOKEN", "SINCE", "GUARD"}}, ""
	for _, l := range locks {
		for i, u := range l.Queue {
			state := "waits"
			if u.Ending {
				state = "ends"
			} else if i == 0 {
				state = "holds"
			}
			rows = append(rows, []string{l.Name, state, u.Who, strconv.FormatInt(u.Token, 10), console.Ago(now.Sub(u.Since)), u.Guard})
		}
		if l.Waits != "" {
			waits += l.Name + " waits " + l.Waits + "\n"
		}
	}
	return console.Table(rows) + waits
}
