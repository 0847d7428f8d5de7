package setup

import (
	"context"
	"os"
	"time"

	systemd "github.com/coreos/go-systemd/v22/dbus"
	sdutil "github.com/coreos/go-systemd/v22/util"

	"github.com/holdfast-ha/holdfast/crm/daemon"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/packaging"
)

// startDaemon starts the node's unit and waits until the daemon has a quorum. Where
// systemd does not run or the machine has other folders than the usual ones, the
// person is told how to start it.
func startDaemon(ctx context.Context, a *console.App, m *member) (bool, error) {
	if m.noStart || m.stateDir != daemon.DefaultConfig().StateDir || !startsUnits() {
		return false, nil
	}
	ctx, cancel := context.WithTimeout(ctx, 2*socketWait)
	defer cancel()
	if err := startUnit(ctx, a, packaging.Node); err != nil {
		return false, err
	}
	return true, awaitQuorum(ctx, a)
}

// startsUnits says whether this process can have systemd start something.
func startsUnits() bool { return os.Geteuid() == 0 && sdutil.IsRunningSystemd() }

// startUnit enables and starts one of our units, and waits until it is ready.
func startUnit(ctx context.Context, a *console.App, unit string) error {
	conn, err := systemd.NewSystemConnectionContext(ctx)
	if err != nil {
		return exit.Errorf(exit.Unavailable, "asking systemd to start %s: %w", unit, err)
	}
	defer conn.Close()
	if err := installUnit(ctx, a, conn, unit); err != nil {
		return err
	}
	done := make(chan string, 1)
	if _, err := conn.StartUnitContext(ctx, unit, "replace", done); err != nil {
		return exit.Errorf(exit.Unavailable, "starting %s: %w", unit, err)
	}
	select {
	case result := <-done:
		if result != "done" {
			return exit.Errorf(exit.Unavailable, "%s did not start (%s): see 'journalctl -u %s'", unit, result, unit)
		}
	case <-ctx.Done():
		return exit.Errorf(exit.Timeout, "%s has not started yet: see 'journalctl -u %s'", unit, unit)
	}
	return nil
}

// installUnit writes the unit file when the machine has none, and enables it.
func installUnit(ctx context.Context, a *console.App, conn *systemd.Conn, unit string) error {
	program, err := os.Executable()
	if err != nil {
		return exit.Errorf(exit.Unavailable, "this program's own path: %w", err)
	}
	wrote, err := packaging.Install("/", unit, program)
	if err != nil {
		return exit.Errorf(exit.CannotCreate, "%w", err)
	}
	for _, path := range wrote {
		a.Note("wrote %s", path)
	}
	if len(wrote) > 0 {
		if err := conn.ReloadContext(ctx); err != nil {
			return exit.Errorf(exit.Unavailable, "systemd did not read its units again: %w", err)
		}
	}
	if _, _, err := conn.EnableUnitFilesContext(ctx, []string{unit}, false, false); err != nil {
		return exit.Errorf(exit.Unavailable, "enabling %s: %w", unit, err)
	}
	return nil
}

// awaitQuorum waits until the daemon answers and knows a leader.
func awaitQuorum(ctx context.Context, a *console.App) error {
	limit, cancel := context.WithTimeout(ctx, socketWait)
	defer cancel()
	for {
		c, err := a.API().Cluster(limit)
		if err == nil && c.Quorum {
			return nil
		}
		if exit.CodeOf(err) == exit.NoPermission {
			return err
		}
		if !console.Sleep(limit, 50*time.Millisecond) {
			return exit.Errorf(exit.Timeout, "the daemon runs, but has no quorum after %s: see 'crm cluster status'", socketWait)
		}
	}
}
