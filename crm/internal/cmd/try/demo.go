package try

import (
	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/demo"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
)

// Demo is "crm demo".
func Demo(app *console.App) *cobra.Command {
	cfg := demo.Config{Out: app.Out, Version: app.Version}
	cmd := &cobra.Command{
		Use:   "demo",
		Short: "Demonstrate a failover in a three-node cluster on this machine",
		Long: `Demonstrate a cluster of three nodes on this machine. The nodes run a small web service;
the active node is killed, another one takes over, and the first one rejoins.
The demo needs no privileges, takes a few seconds, and leaves nothing behind.

With --hosts the nodes are network namespaces with a real service address, which
an external client queries; that needs root.`,
		Example: "  crm demo\n  crm demo --keep\n  crm demo -o json\n  sudo crm demo --hosts",
		Args:    console.NoArguments,
		RunE: func(cmd *cobra.Command, _ []string) error {
			cfg.JSON = app.Output == console.JSON
			return demo.Run(cmd.Context(), cfg)
		},
	}
	cmd.Flags().BoolVar(&cfg.Keep, "keep", false, "leave the cluster up afterwards, until Ctrl-C")
	cmd.Flags().BoolVar(&cfg.Hosts, "hosts", false, "use network namespaces (root)")
	return cmd
}

// DemoWeb is the service that the demo runs.
func DemoWeb(*console.App) *cobra.Command {
	return &cobra.Command{
		Use:     "demo-web ADDRESS",
		Short:   "Run the demo's web server",
		Example: "  crm demo-web 127.0.0.1:8080",
		Hidden:  true,
		Args:    console.Takes(1, 1, "an address"),
		RunE:    func(cmd *cobra.Command, args []string) error { return demo.Serve(cmd.Context(), args[0]) },
	}
}
