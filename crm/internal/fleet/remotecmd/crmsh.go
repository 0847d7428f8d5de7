package remotecmd

import (
	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/remoteexec"
)

// ClusterRun is crmsh's "cluster run".
func ClusterRun(app *console.App) *cobra.Command {
	return &cobra.Command{
		Use: "run COMMAND [NODE...]", Short: "Run a shell command on all or some nodes (see: crm run)",
		Example: "  crm cluster run 'cat /proc/uptime'\n  crm cluster run uptime n1 n2",
		Args:    console.Takes(1, -1, "a command, and optionally nodes"), ValidArgsFunction: thenNodes(app, console.WordsOnly),
		RunE: func(cmd *cobra.Command, args []string) error {
			return (&running{where: where{on: args[1:]}}).run(cmd.Context(), app, remoteexec.Shell(args[0]))
		},
	}
}

// ClusterCopy is crmsh's "cluster copy".
func ClusterCopy(app *console.App) *cobra.Command {
	return &cobra.Command{
		Use: "copy FILE [NODE...]", Short: "Copy a file to all other nodes or to selected nodes (see: crm cp)",
		Example: "  crm cluster copy /etc/motd\n  crm cluster copy /etc/motd n2",
		Args:    console.Takes(1, -1, "a file, and optionally nodes"), ValidArgsFunction: thenNodes(app, cobra.ShellCompDirectiveDefault),
		RunE: func(cmd *cobra.Command, args []string) error {
			c := &copying{where: where{on: args[1:]}}
			if len(c.on) == 0 {
				others, err := otherNodes(cmd.Context(), app)
				if err != nil {
					return err
				}
				c.on = []string{others}
			}
			return c.copy(cmd.Context(), app, args[0], "")
		},
	}
}

// ClusterDiff is crmsh's "cluster diff".
func ClusterDiff(app *console.App) *cobra.Command {
	c := &comparing{}
	cmd := &cobra.Command{
		Use: "diff FILE [NODE...]", Short: "Compare a file across all nodes or selected nodes (see: crm diff)",
		Long:    "Compare a file across all nodes or selected nodes. If you specify only one node, its file is compared with the file on the local node.",
		Example: "  crm cluster diff /etc/hosts\n  crm cluster diff --checksum /etc/hosts n2",
		Args:    console.Takes(1, -1, "a file, and optionally nodes"), ValidArgsFunction: thenNodes(app, cobra.ShellCompDirectiveDefault),
		RunE: func(cmd *cobra.Command, args []string) error {
			if c.on = args[1:]; len(c.on) == 1 {
				cluster, err := app.API().Cluster(cmd.Context())
				if err != nil {
					return err
				}
				c.on = append(c.on, cluster.Self)
			}
			return c.compare(cmd.Context(), app, args[0])
		},
	}
	c.addChecksum(cmd)
	return cmd
}

// thenNodes offers nodes after the first argument.
func thenNodes(app *console.App, first cobra.ShellCompDirective) console.Completer {
	return func(cmd *cobra.Command, args []string, prefix string) ([]string, cobra.ShellCompDirective) {
		if len(args) == 0 {
			return nil, first
		}
		return app.CompleteNodes(cmd, args, prefix)
	}
}
