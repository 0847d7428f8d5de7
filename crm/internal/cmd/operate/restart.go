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
		Long: `Stop a resource and its dependents, and start them again in place. All instances of a
clone stop together, which interrupts the service. --node restarts a single instance.

--rolling restarts one instance at a time, so that clients are still served. Each
instance is first drained in its virtual servers, and its addresses and promoted role
move away. The promoted instance goes last. The next instance follows when the previous
one passes its checks, for which it has 2 minutes or the time of --wait. The first
failure stops the restart, and so does Ctrl-C. If the terminal is lost, the cluster
continues; see 'crm roll status'.`,
		Example:           "  crm resource restart web\n  crm resource restart proxy --node n2\n  crm resource restart db --rolling",
		Args:              console.Takes(1, -1, "a resource"),
		ValidArgsFunction: app.CompleteResources,
		RunE: func(cmd *cobra.Command, args []string) error {
			switch {
			case !rolling && cmd.Flags().Changed("drain"):
				return exit.Errorf(exit.Usage, "--drain requires --rolling")
			case !rolling:
				return submit.Resources(cmd.Context(), app, args, "restart", api.ResourceRequest{Node: node, Force: app.Force}, true)
			case len(args) > 1 || app.NoWait || node != "":
				return exit.Errorf(exit.Usage, "--rolling takes one clone and waits for each instance, so it cannot be combined with --node or --no-wait")
			}
			return restartRolling(cmd.Context(), app, args[0], drainLimit)
		},
	}
	cmd.Flags().StringVar(&node, "node", "", "only the instance on this node")
	_ = cmd.RegisterFlagCompletionFunc("node", app.CompleteNodes) // the flag exists
	cmd.Flags().BoolVar(&rolling, "rolling", false, "restart one instance at a time, while the others keep serving clients")
	cmd.Flags().Var((*console.Duration)(&drainLimit), "drain", "with --rolling: how long to wait for the connections to an instance to close")
	return cmd
}
