package systemd

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/godbus/dbus/v5"

	"github.com/holdfast-ha/holdfast/internal/durable"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
)

// dropInName is the file in each managed unit's folder of drop-ins. systemd
// applies them in the order of their names, whatever their folder
// (systemd.unit(5)), and ours has the last word: "systemctl edit" writes an
// override.conf, whose Restart= would else start a service behind the cluster's
// back.
const dropInName = "zz-holdfast.conf"

// formerName is what earlier versions called it; such a file is removed.
const formerName = "50-holdfast.conf"

// pendingName marks changes on disk that systemd has not read yet. systemd
// ignores a file of this name.
const pendingName = "holdfast-reload.pending"

// Drops writes the drop-ins for the managed units below dir, and removes those
// of units that are managed no longer. ownUnit, our daemon's unit, is ordered
// after all of them through a target, which means that at shutdown systemd stops
// it first. It says whether anything changed; then systemd has to read its files
// again, and the target has to be started, at the latest with ownUnit.
//
// The names must be complete (see [UnitName]); duplicates are harmless.
func Drops(dir, ownUnit string, units []string) (changed bool, err error) {
	return drops(dir, contents(ownUnit, units, nil))
}

// drops writes the drop-ins, by their path below dir.
func drops(dir string, want map[string][]byte) (changed bool, err error) {
	var present []string
	for _, name := range []string{formerName, dropInName} {
		files, err := filepath.Glob(filepath.Join(dir, "*.d", name))
		if err != nil {
			return false, err
		}
		present = append(present, files...)
	}
	for _, file := range present {
		if _, keep := want[relative(dir, file)]; keep {
			continue
		}
		if err := mark(dir, &changed); err != nil {
			return changed, err
		}
		if err := os.Remove(file); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return changed, fmt.Errorf("cannot remove the drop-in of a unit that is no longer managed: %w", err)
		}
		_ = os.Remove(filepath.Dir(file)) // only when nothing else is in it
	}
	files := mapkeys.Sorted(want)
	for _, file := range files {
		path := filepath.Join(dir, file)
		if old, err := os.ReadFile(path); err == nil && bytes.Equal(old, want[file]) {
			continue
		}
		if err := mark(dir, &changed); err != nil {
			return changed, err
		}
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			return changed, fmt.Errorf("drop-in: %w", err)
		}
		if err := durable.WriteVolatile(path, want[file], 0o644); err != nil {
			return changed, fmt.Errorf("drop-in: %w", err)
		}
	}
	return changed, nil
}

// mark notes on disk, before the first change, that a reload is due.
func mark(dir string, changed *bool) error {
	if *changed {
		return nil
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return fmt.Errorf("drop-ins: %w", err)
	}
	*changed = true
	if err := os.WriteFile(filepath.Join(dir, pendingName), nil, 0o644); err != nil {
		return fmt.Errorf("drop-ins: %w", err)
	}
	return nil
}

func relative(dir, file string) string {
	rel, err := filepath.Rel(dir, file)
	if err != nil {
		return file
	}
	return rel
}

// contents are the drop-ins by their path below the directory. The units in late are ordered after
// our daemon by their own files: with our order the other way round, systemd could carry out
// neither a shutdown nor a restart ("Transaction order is cyclic").
func contents(ownUnit string, units, late []string) map[string][]byte {
	units = slices.Clone(units)
	slices.Sort(units)
	units = slices.Compact(units)
	want := map[string][]byte{}
	for _, unit := range units {
		var b strings.Builder
		b.WriteString("# Written by Holdfast while the cluster manages this unit; do not edit.\n" +
			"[Unit]\nStartLimitIntervalSec=0\n")
		if suffixOf(unit) == ".service" {
			b.WriteString("\n[Service]\nRestart=no\n")
		}
		want[filepath.Join(unit+".d", dropInName)] = []byte(b.String())
	}
	if units = slices.DeleteFunc(units, func(u string) bool { return slices.Contains(late, u) }); len(units) > 0 {
		const header = "# Written by Holdfast: it stops before the units that the cluster manages.\n[Unit]\n"
		target := orderTarget(ownUnit)
		want[target] = []byte(header + "Description=Services that Holdfast manages\nIgnoreOnIsolate=yes\n")
		want[filepath.Join(target+".d", dropInName)] = []byte(header + "After=" + strings.Join(units, "\nAfter=") + "\n")
		want[filepath.Join(ownUnit+".d", dropInName)] = []byte(header + "Wants=" + target + "\nAfter=" + target + "\n")
	}
	return want
}

// orderTarget stands between our daemon and the managed units. A job waits only for the jobs of
// the units that it is ordered after directly (systemd.unit(5), Before=). The target stays active,
// so it has a job at shutdown, and none when the daemon is started again.
//
// Invariant: a crashed daemon is started again at once, also while a managed unit takes long to
// start or stop. Otherwise its node would be fenced.
func orderTarget(ownUnit string) string {
	return strings.TrimSuffix(ownUnit, ".service") + "-managed.target"
}

// Sync makes the drop-ins match the units that the configuration names, and
// lets systemd read its files again, once, only if something changed. Call it
// when the configuration changes, and once when the daemon starts. A reload
// that failed is made up for by the next call.
func (a *Agent) Sync(ctx context.Context, units []string) error {
	names := make([]string, len(units))
	for i, u := range units {
		name, err := UnitName(u)
		if err != nil {
			return err
		}
		names[i] = name
	}
	want, target := contents(a.cfg.OwnUnit, names, a.late(ctx)), orderTarget(a.cfg.OwnUnit)
	if _, err := drops(a.cfg.DropInDir, want); err != nil {
		return err
	}
	pending := filepath.Join(a.cfg.DropInDir, pendingName)
	if _, err := os.Stat(pending); errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	err := a.do(ctx, func(l *link) error {
		_, err := l.call(ctx, managerPath, managerIface+".Reload")
		return err
	})
	if err != nil {
		return fmt.Errorf("daemon-reload: %w", err)
	}
	if want[target] != nil {
		err = a.do(ctx, func(l *link) error {
			_, err := l.call(ctx, managerPath, managerIface+".StartUnit", target, "ignore-dependencies")
			return err
		})
		// A manager that does not read the folder has neither the target nor the order.
		if refusal := (dbus.Error{}); err != nil && (!errors.As(err, &refusal) || refusal.Name != busName+".NoSuchUnit") {
			return fmt.Errorf("start of %s: %w", target, err)
		}
	}
	return os.Remove(pending)
}
