package try

import (
	"context"
	"errors"
	"io/fs"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/hazard"
	"github.com/holdfast-ha/holdfast/crm/internal/lab"
)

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
