package try

import (
	"context"
	"net"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/hosts"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/internal/lab"
)

func newLabForward(app *console.App, name *string) *cobra.Command {
	var listen string
	cmd := &cobra.Command{
		Use:   "forward ADDRESS:PORT",
		Short: "Let programs of this machine, such as a browser, reach a service",
		Long: `Let programs of this machine, such as a browser, reach a service on a lab's hosts:
what connects to the --listen address here is connected to the service, from the
client host, until Ctrl-C.`,
		Example: "  crm lab forward 10.77.0.100:80\n  crm lab forward 10.77.0.100:80 --listen 127.0.0.1:8080",
		Args:    console.Takes(1, 1, "an address"),
		RunE: func(cmd *cobra.Command, args []string) error {
			return forwardLab(cmd.Context(), app, *name, args[0], listen)
		},
	}
	cmd.Flags().StringVar(&listen, "listen", "127.0.0.1:0", "address on this machine; with port 0 a free one is chosen")
	return cmd
}

func forwardLab(ctx context.Context, a *console.App, name, text, listen string) error {
	target, _, err := probeTarget(text)
	if err != nil {
		return err
	}
	h, err := labHost(ctx, name, hosts.Client)
	if err != nil {
		return err
	}
	l, err := net.Listen("tcp", listen)
	if err != nil {
		return exit.Errorf(exit.Unavailable, "--listen %s: %w", listen, err)
	}
	if err := a.Print("%s is %s in lab %s, until Ctrl-C\n", l.Addr(), target, name); err != nil {
		return err
	}
	return lab.Forward(ctx, l, h.Init, target)
}
