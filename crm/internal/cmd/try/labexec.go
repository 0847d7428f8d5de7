package try

import (
	"context"
	"errors"
	"io/fs"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/hosts"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/hazard"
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

func newLabCopy(app *console.App, name *string) *cobra.Command {
	return &cobra.Command{
		Use:   "copy FROM… TO",
		Short: "Copy files to hosts, from hosts and between them",
		Long: `Copy files and folders to hosts, from hosts and between them. HOST:PATH is a path on a
host, and begins in /root if it is relative; other paths are on this machine, where an
existing file is replaced only with -F.`,
		Example: "  crm lab copy site.conf n1:/etc/nginx/conf.d/\n  crm lab copy n1:/var/log/syslog .",
		Args:    console.Takes(2, -1, "what to copy, and where to"),
		RunE: func(cmd *cobra.Command, args []string) error {
			c, err := lab.NewClient(*name)
			if err != nil {
				return err
			}
			defer c.Close()
			last := len(args) - 1
			to, err := labSpot(cmd.Context(), c, args[last])
			if err != nil {
				return err
			}
			to.Keep = to.Init == 0 && !app.Force // what is on a host of a lab ends with the lab
			for _, arg := range args[:last] {
				from, err := labSpot(cmd.Context(), c, arg)
				if err != nil {
					return err
				}
				if _, err := lab.Copy(from, to); errors.Is(err, fs.ErrExist) {
					return exit.Refuse(exit.Exists, hazard.FileExists, "copy %s to %s: %w: replace it with -F", arg, args[last], err)
				} else if err != nil {
					return exit.Errorf(exit.CannotCreate, "copy %s to %s: %w", arg, args[last], err)
				}
			}
			return nil
		},
	}
}

// labSpot reads HOST:PATH. What has a slash before the colon is a path.
func labSpot(ctx context.Context, c *lab.Client, text string) (lab.Spot, error) {
	host, path, ok := strings.Cut(text, ":")
	if !ok || strings.Contains(host, "/") {
		return lab.Spot{Path: text}, nil
	}
	h, err := c.Host(ctx, host)
	if err != nil {
		return lab.Spot{}, err
	}
	return lab.Spot{Init: h.Init, Path: path}, nil
}
