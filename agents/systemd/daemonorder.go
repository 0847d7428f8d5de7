package systemd

import (
	"context"
	"fmt"
	"slices"
)

// The cluster starts a managed unit, and at shutdown stops it before our daemon ends. People who
// know systemd write After= or Requires= for our unit into theirs, which says the opposite.

// tangled says how a unit's own file ties it to our daemon, or "".
func (a *Agent) tangled(ctx context.Context, u unit) string {
	var after, requires, binds, part []string
	err := a.getAll(ctx, u.path, []property{
		{unitIface, "After", &after}, {unitIface, "Requires", &requires}, {unitIface, "BindsTo", &binds}, {unitIface, "PartOf", &part},
	})
	if err != nil {
		return "" // other checks say that systemd does not answer
	}
	for _, tie := range []struct {
		name  string
		units []string
		harm  string
	}{
		{"After", after, "systemd would stop the service before the daemon at shutdown"},
		{"Requires", requires, "a restart of the daemon would stop the service"},
		{"BindsTo", binds, "a restart of the daemon would stop the service"},
		{"PartOf", part, "a restart of the daemon would stop the service"},
	} {
		if slices.Contains(tie.units, a.cfg.OwnUnit) {
			return fmt.Sprintf("unit %s has %s=%s, so %s; remove that setting: the cluster itself starts and stops the unit", u.name, tie.name, a.cfg.OwnUnit, tie.harm)
		}
	}
	return ""
}

// late are the units that are ordered after our daemon by their own files.
func (a *Agent) late(ctx context.Context) []string {
	var before []string
	own, _, err := a.find(ctx, a.cfg.OwnUnit)
	if err == nil {
		err = a.getAll(ctx, own.path, []property{{unitIface, "Before", &before}})
	}
	if err != nil {
		a.log.Debug("cannot list the units that are ordered after the daemon", "error", err)
	}
	return before
}
