package remotecmd

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/remoteexec"
	"github.com/holdfast-ha/holdfast/internal/nss"
)

// copying is "crm cp" with its flags.
type copying struct {
	where
	mode, owner string
	recursive   bool
}

// Copy is "crm cp".
func Copy(app *console.App) *cobra.Command {
	c := &copying{}
	cmd := &cobra.Command{
		Use: "cp --on NODES FILE [PATH]", Short: "Copy a file or directory to several nodes",
		Long: `Copy a file of up to 4GiB to several nodes, once. The file is replaced atomically on each
node. To keep a file identical on all nodes, use a file block.

Without PATH the file gets the path, mode and owner that it has here. With PATH, a replaced
file keeps its mode and owner, and a new one belongs to root. If PATH is a directory or ends
with a slash, the file is copied into it. Missing directories are created.

With -r, FILE may be a directory. Other files at the destination are kept. Symbolic links
that lead out of the directory are refused.`,
		Example: "  crm cp --on @all /etc/chrony/chrony.conf\n  crm cp --on @web --mode 0640 --owner root:www-data site.key /etc/nginx/\n  crm cp -r --on @web site /srv/",
		Args:    console.Takes(1, 2, "a file, and optionally its path on the nodes"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := c.needNodes(); err != nil {
				return err
			}
			last := &c.on[len(c.on)-1]
			if nodes, path, joined := strings.Cut(*last, ":/"); joined && len(args) == 1 { // as scp has it
				*last, args = nodes, append(args, "/"+path)
			}
			return c.copy(cmd.Context(), app, args[0], append(args, "")[1])
		},
	}
	c.addFlags(app, cmd, "")
	cmd.Flags().BoolVarP(&c.recursive, "recursive", "r", false, "copy a directory and its contents")
	cmd.Flags().StringVar(&c.mode, "mode", "", "the file's `MODE` on the nodes, such as 0640")
	cmd.Flags().StringVar(&c.owner, "owner", "", "the file's owner on the nodes: `USER`, USER:GROUP or :GROUP")
	return cmd
}

func (c *copying) copy(ctx context.Context, app *console.App, file, path string) error {
	put := remoteexec.Put{Order: c.order(), Path: path, Mode: c.mode, Owner: c.owner}
	info, err := os.Stat(file)
	switch {
	case err != nil:
	case info.IsDir() && !c.recursive:
		return exit.Errorf(exit.Usage, "%s is a directory: use -r to copy it", file)
	case info.IsDir() && path == "":
		put.Preserve = true
		put.Path, err = filepath.Abs(file)
	case path == "":
		st := info.Sys().(*syscall.Stat_t)
		put.Mode, put.Owner = cmp.Or(put.Mode, fmt.Sprintf("%04o", st.Mode&0o7777)), cmp.Or(put.Owner, ownerOf(st))
		put.Path, err = filepath.Abs(file)
	case strings.HasSuffix(path, "/"):
		put.Path = filepath.Join(path, filepath.Clean("/"+filepath.Base(file)))
	default:
		put.Name = filepath.Base(file)
	}
	if err != nil {
		return console.FileError(err)
	}
	if put.Recursive = info.IsDir(); put.Recursive {
		archive, err := packDirectory(file)
		if err != nil {
			return exit.Errorf(exit.Data, "cannot copy %s: %w", file, err)
		}
		defer archive.Close()
		file = fmt.Sprintf("/proc/self/fd/%d", archive.Fd())
	}
	s := newSession(app)
	all, err := s.follow(ctx, func() (remoteexec.Outcomes, error) { return app.API().CopyFile(ctx, file, put, s.tell) })
	if err != nil {
		return err
	}
	return all.show(app, all.folded("written: "+visible(put.Path)))
}

// ownerOf prefers names, because the numbers of one account may differ between nodes.
func ownerOf(st *syscall.Stat_t) string {
	name, group := fmt.Sprint(st.Uid), fmt.Sprint(st.Gid)
	if u, err := nss.User(name); err == nil {
		name = u.Username
	}
	if g, err := nss.Group(group); err == nil {
		group = g.Name
	}
	return name + ":" + group
}
