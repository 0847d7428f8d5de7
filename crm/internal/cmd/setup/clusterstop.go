package setup

import (
	"context"
	"fmt"
	"strings"
	"time"

	systemd "github.com/coreos/go-systemd/v22/dbus"
	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/daemon"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/clicodes"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/submit"
	"github.com/holdfast-ha/holdfast/internal/notify"
	"github.com/holdfast-ha/holdfast/packaging"
)

func newClusterStop(app *console.App) *cobra.Command {
	var all, cancel bool
	cmd := &cobra.Command{
		Use:   "stop",
		Short: "Stop this node's daemon, or the whole cluster",
		Long: `Move all resources off this node and stop its daemon, as 'systemctl stop holdfast'
does.

With --all, every resource stops in place, in order, and then all daemons exit. The
machines stay on. No node is fenced when they boot again, in any order and however late.
Services start as soon as quorum is restored: after a boot, or after
'systemctl start holdfast' on each node. Ctrl-C does not cancel the stop; --cancel does.`,
		Example: "  crm cluster stop\n  crm cluster stop --all",
		Args:    console.NoArguments,
		RunE: func(cmd *cobra.Command, _ []string) error {
			switch {
			case cancel:
				return app.ShowChange(app.API().Shutdown(cmd.Context(), api.ShutdownRequest{Cancel: true}, false))
			case all:
				return stopCluster(cmd.Context(), app)
			}
			return stopNode(cmd.Context(), app)
		},
	}
	cmd.Flags().BoolVar(&all, "all", false, "stop all resources and all nodes")
	cmd.Flags().BoolVar(&cancel, "cancel", false, "cancel a cluster-wide stop that is in progress")
	return cmd
}

// stopCluster asks, and waits until all nodes have left.
func stopCluster(ctx context.Context, a *console.App) error {
	req := api.ShutdownRequest{Force: a.Force}
	dry, err := a.API().Shutdown(ctx, req, true)
	if err != nil {
		return err
	}
	a.Tell(dry.Findings...)
	if err := a.Confirm(clicodes.StopsCluster, "All services and the daemons of all nodes will stop. Continue?"); err != nil {
		return err
	}
	wait, cancel := a.WithWaitLimit(ctx)
	defer cancel()
	stop := tellWaits(wait, a, stoppingText)
	c, err := a.API().Shutdown(wait, req, false)
	const goesOn = "the cluster is still stopping; see 'crm status', or cancel with 'crm cluster stop --cancel'"
	switch stop(); {
	case err != nil && ctx.Err() != nil:
		return exit.Errorf(exit.Failure, "interrupted: "+goesOn)
	case err != nil && wait.Err() != nil:
		return exit.Errorf(exit.Timeout, "not done after %s: "+goesOn, time.Duration(a.Wait))
	case err != nil:
		return err
	}
	submit.TellNotes(a, c)
	if err := a.ShowChange(c, nil); err != nil || len(c.Held) == 0 {
		return err
	}
	return exit.Errorf(exit.Failure, "not everything has stopped: %s", strings.Join(c.Held, "; "))
}

// stoppingText says what a cluster that stops is waiting for.
func stoppingText(st *api.Status) string {
	var waits []string
	for _, op := range st.Pending {
		waits = append(waits, fmt.Sprintf("%s of %s on %s", op.Task, op.Resource, op.Node))
	}
	for _, f := range st.Fencing {
		waits = append(waits, strings.TrimSuffix("fencing of "+f.Target+": "+f.LastError, ": "))
	}
	switch {
	case !st.Cluster.Quorum:
		return "Waiting for quorum"
	case len(waits) == 0:
		return "Waiting for jobs, 'crm lock' commands or a node to stop: see 'crm status'"
	}
	return "Waiting for: " + strings.Join(waits, ", ")
}

// tellWaits prints what text makes of the status whenever that changes, until stop is called.
func tellWaits(ctx context.Context, a *console.App, text func(*api.Status) string) (stop func()) {
	last := ""
	return console.Meanwhile(ctx, leavePause, func(ctx context.Context) {
		if st, err := a.API().Status(ctx); err == nil {
			if now := text(st); now != "" && now != last {
				a.Note("%s", now)
				last = now
			}
		}
	})
}

// stopNode has systemd stop this machine's daemon, which drains its node.
func stopNode(ctx context.Context, a *console.App) error {
	if own := daemon.DefaultConfig(); a.IsRemote() || a.Socket != own.SocketPath() || !startsUnits() {
		return exit.Errorf(exit.NotApplicable, "a single node is stopped through systemd: run this as root on that node, or stop all nodes with --all")
	}
	c, err := a.API().Cluster(ctx)
	if err != nil {
		return err
	}
	if err := a.Confirm(clicodes.StopsCluster, "The services of "+c.Self+" will move away or stop, and its daemon will exit. Continue?"); err != nil {
		return err
	}
	conn, err := systemd.NewSystemConnectionContext(ctx)
	if err != nil {
		return exit.Errorf(exit.Unavailable, "cannot stop %s through systemd: %w", packaging.Node, err)
	}
	defer conn.Close()
	done := make(chan string, 1)
	if _, err := conn.StopUnitContext(ctx, packaging.Node, "replace", done); err != nil {
		return exit.Errorf(exit.Unavailable, "stopping %s: %w", packaging.Node, err)
	}
	defer tellWaits(ctx, a, func(st *api.Status) string { return leavingText(st, c.Self) })()
	if notify.Wait(ctx, done) != nil {
		return exit.Errorf(exit.Failure, "interrupted: node %s is still stopping", c.Self)
	}
	if left, _ := daemon.LeftRunning(console.RunDir()); len(left) > 0 {
		a.Note("note: these resources are still running on this node: %s", strings.Join(left, ", "))
	}
	return a.ShowChange(&api.Change{Changed: true, Object: c.Self, Text: "the daemon of " + c.Self + " has stopped; 'systemctl start holdfast' starts it"}, nil)
}
