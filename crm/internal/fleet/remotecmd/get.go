package remotecmd

import (
	"context"
	"io"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/remoteexec"
)

// Get is "crm get".
func Get(app *console.App) *cobra.Command {
	w, recursive := &where{}, false
	cmd := &cobra.Command{
		Use: "get PATH [DIRECTORY]", Short: "Fetch a file or directory from several nodes",
		Long: `Fetch a file of up to 4GiB from several nodes. Each copy is saved in a directory named after
its node, under DIRECTORY or the current directory, and only you can read it. Replacing a
file needs -F. With -r, PATH is a directory, and -F replaces the whole local copy.`,
		Example: "  crm get /var/log/app.log logs\n  crm get --on @web /etc/nginx/nginx.conf\n  crm get -r /etc/tls got",
		Args:    console.Takes(1, 2, "the path of a file, and optionally a directory"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if recursive {
				args[0] = filepath.Clean(args[0])
			}
			return fetch(cmd.Context(), app, remoteexec.Get{Order: w.order(), Path: args[0], Recursive: recursive}, append(args, ".")[1])
		},
	}
	w.addFlags(app, cmd, " (default @all)")
	cmd.Flags().BoolVarP(&recursive, "recursive", "r", false, "fetch a directory and its contents")
	return cmd
}

func fetch(ctx context.Context, app *console.App, get remoteexec.Get, folder string) error {
	s, files := newSession(app), map[string]*download{}
	s.take = func(p remoteexec.Progress) {
		if files[p.Node] == nil && (len(p.Stdout) > 0 || p.Outcome != nil && p.Outcome.Result == remoteexec.OK) {
			files[p.Node] = startDownload(app, filepath.Join(folder, filepath.Base("/"+p.Node), filepath.Base(get.Path)), get.Recursive)
		}
		if d := files[p.Node]; d != nil {
			_, _ = d.pipe.Write(p.Stdout) // end tells
		}
	}
	all, err := s.follow(ctx, func() (remoteexec.Outcomes, error) { return app.API().FetchFile(ctx, get, s.tell) })
	if err != nil {
		return err
	}
	for i := range all {
		if d := files[all[i].Node]; d != nil {
			d.end(&all[i])
		}
	}
	return all.show(app, all.folded(""))
}

// download is the file of one node while it is written.
type download struct {
	path    string
	pipe    *io.PipeWriter
	written chan error
}

func startDownload(app *console.App, path string, recursive bool) *download {
	r, w := io.Pipe()
	d := &download{path: path, pipe: w, written: make(chan error, 1)}
	go func() {
		err := os.MkdirAll(filepath.Dir(path), 0o755)
		if err == nil && recursive {
			err = unpackDirectory(r, path, app.Force)
		} else if err == nil {
			err = app.WriteStream(path, func(f io.Writer) error { _, err := io.Copy(f, r); return err }, 0o600)
		}
		r.Close()
		d.written <- err
	}()
	return d
}

// end keeps the file only if the node has sent all of it, and completes the node's answer.
func (d *download) end(a *answer) {
	if a.Result != remoteexec.OK {
		d.pipe.CloseWithError(a.Outcome)
		<-d.written
		return
	}
	d.pipe.Close()
	if err := <-d.written; err != nil {
		a.Result, a.Code, a.Why = remoteexec.Failed, int(exit.Failure), err.Error()
		return
	}
	a.File = d.path
}
