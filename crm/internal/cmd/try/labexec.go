package try

import (
	"context"
	"errors"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/hosts"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/internal/lab"
)

func newLabExec(app *console.App, name *string) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "exec HOST [--] [COMMAND…]",
		Short: "Run a command on a host, or a shell",
		Long: `Run a command on a host, or a shell. It gets your standard input, and a terminal if
you have one; its exit code is that of this command. The host "client" is outside
of the cluster and sees only what the network shows.`,
		Example:           "  crm lab exec n1\n  crm lab exec n1 -- crm status\n  crm lab exec client -- curl http://10.77.0.100/",
		Args:              console.Takes(1, -1, "a host"),
		ValidArgsFunction: console.CompleteOne(completeLabHosts(name, hosts.Client)),
		RunE: func(cmd *cobra.Command, args []string) error {
			command := args[1:]
			if len(command) > 0 && command[0] == "--" {
				command = command[1:]
			}
			return onLabHost(cmd.Context(), app, *name, args[0], command...)
		},
	}
	cmd.Flags().SetInterspersed(false) // what follows the host is the command's
	cmd.Annotations = map[string]string{console.ForeignWords: "yes"}
	return cmd
}

// onLabHost runs a command on a host with our streams. Its exit code becomes ours.
func onLabHost(ctx context.Context, a *console.App, name, host string, command ...string) error {
	h, err := labHost(ctx, name, host)
	if err != nil {
		return err
	}
	s := lab.Session{Command: command, In: a.In, Out: a.Out, Err: a.Err, Terminal: a.Interactive && a.Terminal}
	code, err := s.Run(ctx, h.Init)
	switch {
	case errors.Is(err, hosts.ErrOff):
		return exit.Errorf(exit.NotApplicable, "%s has just been switched off", host)
	case err != nil:
		return exit.Errorf(exit.Unavailable, "%s: %w", host, err)
	case code != 0:
		return &exit.Error{Code: exit.Code(code)}
	}
	return nil
}
