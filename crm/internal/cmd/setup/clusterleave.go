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
		Short: "Move everything away from this node and leave the cluster for good",
		Long: `Move everything away from this node and leave the cluster for good. Its
membership files are kept aside under the state folder; to return it must join
as a new member. To stop the node for a while, stop its daemon instead.

A majority has to let the node go. Where there is none, because this machine never
got into the cluster or the cluster is gone, -F gives it up: what runs here ends, the
files are set aside, and the machine can join or make a cluster. That works without a
daemon, too. Other members, if there are any, learn of it by 'crm cluster remove'.`,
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
	cmd.Flags().StringVar(&state, "state-dir", console.StateDir(), "where no daemon runs: its folder of identity and log (HOLDFAST_STATE)")
	cmd.Flags().StringVar(&run, "run-dir", console.RunDir(), "where no daemon runs: its folder of sockets and marks (HOLDFAST_RUN)")
	return cmd
}

// leaveCluster has a majority let this node go.
func leaveCluster(ctx context.Context, a *console.App, c *api.Cluster) error {
	question := fmt.Sprintf("Node %s leaves cluster %s for good. Continue?", c.Self, c.Name)
	if !slices.ContainsFunc(c.Members, func(m api.Member) bool { return m.Name != c.Self && !m.Witness }) {
		question = fmt.Sprintf("Node %s is the last one: cluster %s ends, and its configuration with it. Continue?", c.Self, c.Name)
	}
	if err := a.Confirm(clicodes.MemberLeaves, question); err != nil {
		return err
	}
	return awaitLeaving(ctx, a, c.Self, a.API().Leave)
}

// giveUp ends a membership without a majority, by the daemon.
func giveUp(ctx context.Context, a *console.App, c *api.Cluster) error {
	if !a.Force {
		return exit.Refuse(exit.NoQuorum, clicodes.LeaveUnagreed, "node %s has no contact with a majority of cluster %s, which would have to let it go; if that is gone for good, 'crm cluster leave -F' gives it up", c.Self, c.Name)
	}
	st, err := a.API().Status(ctx)
	if err != nil {
		return err
	}
	if ends := console.ServicesOn(st, c.Self); len(ends) > 0 {
		a.Note("Ends here: %s", strings.Join(ends, ", "))
	}
	if err := confirmGivingUp(a, c.Self, c.Name); err != nil {
		return err
	}
	return awaitLeaving(ctx, a, c.Self, a.API().GiveUp)
}

// confirmGivingUp says what it means that the other members are not told, and asks.
func confirmGivingUp(a *console.App, node, cluster string) error {
	a.Note("If other nodes of %s are running, they still count %s as a member and may fence this machine. Run on one of them: crm cluster remove %s", cluster, node, node)
	return a.Confirm(clicodes.LeaveUnagreed, fmt.Sprintf("Node %s gives up cluster %s. Continue?", node, cluster))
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
		return exit.Refuse(exit.NotConnected, clicodes.LeaveUnagreed, "the daemon of node %s of cluster %s does not run: start it ('systemctl start holdfast'); if the cluster is gone, 'crm cluster leave -F' gives it up", id.Node(), id.ClusterName())
	}
	left, err := daemon.LeftRunning(runDir)
	if err != nil {
		a.Note("What still runs here is not known for certain: %v", err)
	}
	if len(left) > 0 {
		a.Note("Goes on running here, and nobody looks after it: %s. To have it stopped, start the daemon first.", strings.Join(left, ", "))
	}
	if err := confirmGivingUp(a, id.Node(), id.ClusterName()); err != nil {
		return err
	}
	if err := daemon.Abandon(stateDir); err != nil {
		if errors.Is(err, daemon.ErrRuns) {
			return exit.Refuse(exit.Unsafe, clicodes.LeaveUnagreed, "%w, but does not answer at %s: name its socket with --socket, or stop it first", err, a.Socket)
		}
		return &exit.Error{Code: placeCode(err), Err: err}
	}
	out := &api.Change{Changed: true, Text: fmt.Sprintf("node %s gave up cluster %s", id.Node(), id.ClusterName()), Object: id.Node()}
	return a.ShowChange(out, nil)
}

// leavePause is how long a node may take to end its services before it is told what it waits for,
// and how often that is looked at.
const leavePause = 3 * time.Second

// awaitLeaving lets a node leave. That takes minutes if a service does not stop, so it tells what it waits for.
func awaitLeaving(ctx context.Context, a *console.App, node string, leave func(context.Context) (*api.Change, error)) error {
	last := ""
	stop := console.Meanwhile(ctx, leavePause, func(ctx context.Context) {
		if st, err := a.API().Status(ctx); err == nil {
			if text := leavingText(st, node); text != "" && text != last {
				a.Note("%s", text)
				last = text
			}
		}
	})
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
	text := "Waiting until these have ended here: " + strings.Join(left, ", ")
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
