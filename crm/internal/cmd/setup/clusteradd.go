package setup

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
)

func newClusterAdd(app *console.App) *cobra.Command {
	e := &enrollment{app: app}
	cmd := &cobra.Command{
		Use:   "add [USER@]HOST...",
		Short: "Install Holdfast on other machines through ssh, and join them",
		Long: `Install Holdfast on other machines and join them to this cluster. The command uses your
own ssh and its configuration, and sudo if the remote user is not root. It shows a plan
before it changes anything. If it fails or is interrupted, repeat it.

Each machine gets a copy of this program, or the first --package that fits it. It joins
with the addresses from which it reaches this node. A running cluster does not use ssh.`,
		Example:           "  crm cluster add n3\n  crm cluster add admin@10.0.0.14 --ssh 'ssh -i key'\n  crm cluster add n5 --package holdfast_0.5.0-1_arm64.deb",
		Args:              console.Takes(1, -1, "one or more hosts"),
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) > 1 && (e.name != "" || len(e.addresses) > 0) {
				return exit.Errorf(exit.Usage, "--name and --address describe one machine: add the hosts one at a time")
			}
			return clusterAdd(cmd.Context(), e, args)
		},
	}
	e.flags(cmd)
	cmd.Flags().StringVar(&e.name, "name", "", "name of the new node (default: its host name)")
	cmd.Flags().StringSliceVar(&e.addresses, "address", nil, "address of the new node, IP or IP:PORT, one per network")
	return cmd
}

func clusterAdd(ctx context.Context, e *enrollment, targets []string) error {
	c, err := e.app.API().Cluster(ctx)
	if err != nil {
		return err
	}
	defer e.close()
	if err := e.inspect(ctx, c.Self, targets); err != nil {
		return err
	}
	return e.run(ctx, c, nil)
}
