package setup

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/daemon"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/clicodes"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/membership/identity"
)

func newClusterLeave(app *console.App) *cobra.Command {
	var state, run string
	cmd := &cobra.Command{
		Use:   "leave",
		Short: "Move all resources off this node and leave the cluster permanently",
		Long: `Move all resources off this node and leave the cluster permanently. The node's
membership files are archived in the state directory; to return, it must join
as a new member. To stop the node temporarily, stop its daemon instead.

Leaving requires quorum. If this machine never finished joining or the cluster no longer
exists, -F abandons the cluster: local resources stop, the files are archived, and the
machine can join or create a cluster. -F also works without a daemon. If other members
remain, run 'crm cluster remove' on one of them.`,
		Example: "  crm cluster leave\n  crm cluster leave -F",
		Args:    console.NoArguments,
		RunE: func(cmd *cobra.Command, _ []string) error {
			c, err := app.API().Cluster(cmd.Context())
			switch {
			case err != nil && exit.CodeOf(err) == exit.NotConnected:
				return abandon(app, state, run, err)
			case err != nil:
				return err
			case !c.Quorum:
				return giveUp(cmd.Context(), app, c)
			}
			return leaveCluster(cmd.Context(), app, c)
		},
	}
	cmd.Flags().StringVar(&state, "state-dir", console.StateDir(), "if the daemon is not running: its state directory (HOLDFAST_STATE)")
	cmd.Flags().StringVar(&run, "run-dir", console.RunDir(), "if the daemon is not running: its runtime directory (HOLDFAST_RUN)")
	return cmd
}

// leaveCluster has a majority let this node go.
func leaveCluster(ctx context.Context, a *console.App, c *api.Cluster) error {
	question := fmt.Sprintf("Node %s will leave cluster %s permanently. Continue?", c.Self, c.Name)
	if !slices.ContainsFunc(c.Members, func(m api.Member) bool { return m.Name != c.Self && !m.Witness }) {
		question = fmt.Sprintf("Node %s is the last one: cluster %s and its configuration will cease to exist. Continue?", c.Self, c.Name)
	}
	if err := a.Confirm(clicodes.MemberLeaves, question); err != nil {
		return err
	}
	return awaitLeaving(ctx, a, c.Self, a.API().Leave)
}

// giveUp ends a membership without a majority, by the daemon.
func giveUp(ctx context.Context, a *console.App, c *api.Cluster) error {
	if !a.Force {
		return exit.Refuse(exit.NoQuorum, clicodes.LeaveUnagreed, "node %s cannot leave cluster %s without quorum; if quorum is permanently lost, 'crm cluster leave -F' abandons the cluster", c.Self, c.Name)
	}
	st, err := a.API().Status(ctx)
	if err != nil {
		return err
	}
	if ends := console.ServicesOn(st, c.Self); len(ends) > 0 {
		a.Note("These resources will stop on this node: %s", strings.Join(ends, ", "))
	}
	if err := confirmGivingUp(a, c.Self, c.Name); err != nil {
		return err
	}
	return awaitLeaving(ctx, a, c.Self, a.API().GiveUp)
}

// confirmGivingUp says what it means that the other members are not told, and asks.
func confirmGivingUp(a *console.App, node, cluster string) error {
	a.Note("If other nodes of %s are running, they still count %s as a member and may fence this machine. Run on one of them: crm cluster remove %s", cluster, node, node)
	return a.Confirm(clicodes.LeaveUnagreed, fmt.Sprintf("Node %s will abandon cluster %s. Continue?", node, cluster))
}

// abandon sets the files of a node aside whose daemon does not run. silence is the
// error from trying to reach it.
func abandon(a *console.App, stateDir, runDir string, silence error) error {
	stateDir, err := filepath.Abs(stateDir)
	if err != nil {
		return exit.Errorf(exit.Usage, "%w", err)
	}
	id, err := identity.Load(stateDir)
	switch {
	case errors.Is(err, identity.ErrNone):
		return silence
	case err != nil:
		return &exit.Error{Code: placeCode(err), Err: err}
	case !a.Force:
		return exit.Refuse(exit.NotConnected, clicodes.LeaveUnagreed, "the daemon of node %s of cluster %s is not running: start it ('systemctl start holdfast'); if the cluster is gone, use 'crm cluster leave -F'", id.Node(), id.ClusterName())
	}
	left, err := daemon.LeftRunning(runDir)
	if err != nil {
		a.Note("Cannot determine which resources are still running here: %v", err)
	}
	if len(left) > 0 {
		a.Note("These resources will keep running on this node, unmanaged: %s. To have them stopped, start the daemon first.", strings.Join(left, ", "))
	}
	if err := confirmGivingUp(a, id.Node(), id.ClusterName()); err != nil {
		return err
	}
	if err := daemon.Abandon(stateDir); err != nil {
		if errors.Is(err, daemon.ErrRuns) {
			return exit.Refuse(exit.Unsafe, clicodes.LeaveUnagreed, "%w, but does not answer at %s: specify its socket with --socket, or stop it first", err, a.Socket)
		}
		return &exit.Error{Code: placeCode(err), Err: err}
	}
	out := &api.Change{Changed: true, Text: fmt.Sprintf("node %s abandoned cluster %s", id.Node(), id.ClusterName()), Object: id.Node()}
	return a.ShowChange(out, nil)
}

// leavePause is how long a node may take to end its services before it is told what it waits for,
// and how often that is looked at.
const leavePause = 3 * time.Second

// awaitLeaving lets a node leave. That takes minutes if a service does not stop, so it tells what it waits for.
func awaitLeaving(ctx context.Context, a *console.App, node string, leave func(context.Context) (*api.Change, error)) error {
	stop := tellWaits(ctx, a, func(st *api.Status) string { return leavingText(st, node) })
	change, err := leave(ctx)
	if stop(); err != nil {
		return err
	}
	return showDeparture(a, change)
}

// leavingText says what keeps a node from leaving, or "".
func leavingText(st *api.Status, node string) string {
	left := console.ServicesOn(st, node)
	if len(left) == 0 {
		return ""
	}
	text := "Waiting for these resources to stop here: " + strings.Join(left, ", ")
	for _, f := range st.Failures {
		if f.Node == node && f.Operation == "stop" && slices.Contains(left, f.Resource) {
			text += fmt.Sprintf("\n  the stop of %s failed: %s", f.Resource, f.Result)
			if f.Reason != "" {
				text += " (" + f.Reason + ")"
			}
		}
	}
	return text
}
