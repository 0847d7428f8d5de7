package operate

import (
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/submit"
)

func newResourceRestart(app *console.App) *cobra.Command {
	var node string
	var rolling bool
	drainLimit := 30 * time.Second
	cmd := &cobra.Command{
		Use:   "restart NAME…",
		Short: "Stop a resource and start it again",
		Long: `Stop a resource, and what depends on it, and start it again where it is. All
instances of a clone stop together, so nothing serves meanwhile. --node restarts one.

--rolling restarts one instance after the other, and keeps clients served. Each is
first drained in its virtual servers, and relieved of its addresses and of the promoted
role, which goes last. The next one follows when it passes its checks and may take
over. The first failure ends the command, and so does Ctrl-C; its drains and bans end
with it. --wait limits each step (2 minutes for the checks).`,
		Example:           "  crm resource restart web\n  crm resource restart proxy --node n2\n  crm resource restart db --rolling",
		Args:              console.Takes(1, -1, "a resource"),
		ValidArgsFunction: app.CompleteResources,
		RunE: func(cmd *cobra.Command, args []string) error {
			switch {
			case !rolling && cmd.Flags().Changed("drain"):
				return exit.Errorf(exit.Usage, "--drain is for --rolling")
			case !rolling:
				return submit.Resources(cmd.Context(), app, args, "restart", api.ResourceRequest{Node: node, Force: app.Force}, true)
			case len(args) > 1 || app.NoWait || node != "":
				return exit.Errorf(exit.Usage, "--rolling takes one clone and waits for each instance, so it goes without --node and --no-wait")
			}
			return restartRolling(cmd.Context(), app, args[0], drainLimit)
		},
	}
	cmd.Flags().StringVar(&node, "node", "", "only the instance on this node")
	_ = cmd.RegisterFlagCompletionFunc("node", app.CompleteNodes) // the flag exists
	cmd.Flags().BoolVar(&rolling, "rolling", false, "one instance at a time, while the others serve")
	cmd.Flags().Var((*console.Duration)(&drainLimit), "drain", "with --rolling: how long the connections to an instance get to end")
	return cmd
}
