package callback

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"strconv"
	"syscall"
	"time"

	"github.com/google/renameio/v2"
)

// showInBackground leaves a process behind that keeps the file up to date, and its number
// in pidfile, by which ClusterMon watches and ends it. The first page is written here, so
// that the caller learns what is wrong.
func (c *call) showInBackground(ctx context.Context, d display, pidfile string) error {
	if err := c.show(ctx, d); err != nil {
		return err
	}
	program, err := os.Executable()
	if err != nil {
		return fmt.Errorf("this program's own path: %w", err)
	}
	cmd := exec.Command(program)
	cmd.Args = append(append([]string{c.name}, c.args...), "--daemonize=false")
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	if err := cmd.Start(); err != nil {
		return fmt.Errorf("show the status in the background: %w", err)
	}
	if pidfile == "" {
		return nil
	}
	if err := renameio.WriteFile(pidfile, []byte(strconv.Itoa(cmd.Process.Pid)+"\n"), 0o644); err != nil {
		_ = cmd.Process.Kill() // nobody could find it
		return fmt.Errorf("%s: %w", filepath.Base(pidfile), err)
	}
	return nil
}

// keepShowing writes the file until the process is ended. Without a daemon to ask, a page
// says so: an old one would look like good news.
func (c *call) keepShowing(ctx context.Context, d display, every time.Duration) error {
	ctx, stop := signal.NotifyContext(ctx, syscall.SIGTERM, syscall.SIGINT)
	defer stop()
	tick := time.NewTicker(every)
	defer tick.Stop()
	for {
		if err := c.show(ctx, d); err != nil && ctx.Err() == nil {
			if err := d.tell(err); err != nil {
				return err
			}
		}
		select {
		case <-ctx.Done():
			return nil
		case <-tick.C:
		}
	}
}

// tell writes why there is no status.
func (d display) tell(why error) error {
	text := fmt.Sprintf("%s: no status: %v\n", time.Now().UTC().Format("2006-01-02 15:04:05 UTC"), why)
	return d.print(io.Discard, func(w io.Writer) error {
		if d.format == "html" {
			return d.page(w, text)
		}
		_, err := io.WriteString(w, text)
		return err
	})
}
