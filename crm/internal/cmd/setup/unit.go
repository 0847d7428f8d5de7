package setup

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	systemd "github.com/coreos/go-systemd/v22/dbus"
	sdutil "github.com/coreos/go-systemd/v22/util"
	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/daemon"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/clicodes"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/internal/durable"
	"github.com/holdfast-ha/holdfast/internal/sleep"
	"github.com/holdfast-ha/holdfast/packaging"
)

// Unit is "crm unit".
func Unit(app *console.App) *cobra.Command {
	var install, witness, retire, idle bool
	cmd := &cobra.Command{
		Use:   "unit",
		Short: "Print or install the systemd unit of a daemon",
		Long: `Print the systemd unit of the daemon, using the current path of this program. With
--install, write it to /etc/systemd/system, unless the unit already exists. The
first 'crm cluster init', 'crm cluster join' or 'crm witness join' does that
automatically.`,
		Example: "  crm unit\n  crm unit --witness\n  crm unit --install",
		Args:    console.NoArguments,
		RunE: func(cmd *cobra.Command, _ []string) error {
			switch {
			case retire:
				return retireUnits(app)
			case idle:
				return requireIdle(cmd.Context(), app)
			}
			unit := packaging.Node
			if witness {
				unit = packaging.Witness
			}
			program, err := os.Executable()
			if err != nil {
				return exit.Errorf(exit.Unavailable, "cannot determine the path of this program: %w", err)
			}
			if !install {
				return app.PrintAsIs("%s", packaging.UnitHere(unit, program))
			}
			wrote, err := packaging.Install("/", unit, program)
			switch {
			case errors.Is(err, fs.ErrPermission):
				return exit.Errorf(exit.NoPermission, "%w: run this as root", err)
			case err != nil:
				return exit.Errorf(exit.CannotCreate, "%w", err)
			case len(wrote) == 0:
				return exit.Errorf(exit.Exists, "the systemd unit %s already exists on this machine", unit)
			}
			return app.Show(wrote, func() string { return "wrote " + wrote[0] + "; now run: systemctl daemon-reload\n" })
		},
	}
	cmd.Flags().BoolVar(&install, "install", false, "write the unit to /etc/systemd/system")
	cmd.Flags().BoolVar(&witness, "witness", false, "use the systemd unit for a witness instead of a node")
	cmd.Flags().BoolVar(&retire, "retire", false, "for package scripts: remove the systemd units that this program generated")
	cmd.Flags().BoolVar(&idle, "idle", false, "for package scripts: exit with an error if resources are running on this node")
	cmd.Flags().Lookup("retire").Hidden, cmd.Flags().Lookup("idle").Hidden = true, true
	return cmd
}

// retireUnits lets the units of the package take effect.
func retireUnits(a *console.App) error {
	for _, unit := range []string{packaging.Node, packaging.Witness} {
		if _, err := os.Stat(filepath.Join(packaging.UnitDir, unit)); err != nil {
			return exit.Errorf(exit.NotApplicable, "no packaged unit is installed to replace the generated one: %w", err)
		}
		switch path, err := packaging.Retire("/", unit); {
		case errors.Is(err, packaging.ErrChanged):
			a.Note("holdfast: %s was edited, and overrides the packaged unit: move your changes into a drop-in, then remove the edited file", path)
		case err != nil:
			return exit.Errorf(exit.CannotCreate, "%w", err)
		case path != "":
			a.Note("holdfast: removed %s; the package provides that unit", path)
		}
	}
	return nil
}

// requireIdle fails if resources run on this node, with a daemon or after it has ended.
func requireIdle(ctx context.Context, a *console.App) error {
	var running []string
	st, err := a.API().Status(ctx)
	if err == nil {
		running = console.ServicesOn(st, st.Node)
	} else if exit.CodeOf(err) == exit.NotConnected {
		running, err = daemon.LeftRunning(console.RunDir())
	}
	if err == nil && len(running) > 0 {
		return exit.Refuse(exit.Unsafe, clicodes.ResourcesRunning, "resources are still running on this node: %s", strings.Join(running, ", "))
	}
	return err
}

// startDaemon starts the node's unit and waits until the daemon has a quorum. Where
// systemd does not run or the machine has other folders than the usual ones, the
// person is told how to start it.
func startDaemon(ctx context.Context, a *console.App, m *member) (bool, error) {
	if !m.starts() {
		return false, nil
	}
	ctx, cancel := context.WithTimeout(ctx, 2*socketWait)
	defer cancel()
	if err := startUnit(ctx, a, packaging.Node); err != nil {
		return false, err
	}
	return true, awaitQuorum(ctx, a)
}

// starts reports whether startDaemon would start the unit.
func (m *member) starts() bool {
	return !m.noStart && m.stateDir == daemon.DefaultConfig().StateDir && startsUnits()
}

// startsUnits says whether this process can have systemd start something.
func startsUnits() bool { return os.Geteuid() == 0 && sdutil.IsRunningSystemd() }

// startUnit enables and starts one of our units, and waits until it is ready.
func startUnit(ctx context.Context, a *console.App, unit string) error {
	conn, err := systemd.NewSystemConnectionContext(ctx)
	if err != nil {
		return exit.Errorf(exit.Unavailable, "cannot start %s through systemd: %w", unit, err)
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
		return exit.Errorf(exit.Unavailable, "cannot determine the path of this program: %w", err)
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
			return exit.Errorf(exit.Unavailable, "systemd did not reload its units: %w", err)
		}
	}
	_, links, err := conn.EnableUnitFilesContext(ctx, []string{unit}, false, false)
	for _, link := range links { // systemd syncs neither a link nor the directory that it creates for the link
		err = errors.Join(err, durable.SyncName(link.Filename), durable.SyncName(filepath.Dir(link.Filename)))
	}
	if err != nil {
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
		if sleep.For(limit, 50*time.Millisecond) != nil {
			return exit.Errorf(exit.Timeout, "the daemon runs, but has no quorum after %s: see 'crm cluster status'", socketWait)
		}
	}
}
