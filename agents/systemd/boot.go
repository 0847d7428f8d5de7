package systemd

import (
	"context"
	"fmt"
	"slices"

	"github.com/holdfast-ha/holdfast/agents"
)

// Warnings says, in sentences for people, what could start or stop the units
// behind the cluster's back: they are enabled at boot, or a socket, timer or
// path starts them. Units that are not installed here, and those that the
// cluster manages too, are no reason to warn.
func (a *Agent) Warnings(ctx context.Context, units []string) ([]string, error) {
	managed := map[string]bool{}
	var names []string
	for _, u := range units {
		name, err := UnitName(u)
		if err != nil {
			return nil, err
		}
		if !managed[name] {
			names = append(names, name)
		}
		managed[name] = true
	}
	slices.Sort(names)
	var warnings []string
	for _, name := range names {
		found, err := a.warnings(ctx, name, managed)
		if err != nil {
			return warnings, fmt.Errorf("unit %s: %w", name, err)
		}
		warnings = append(warnings, found...)
	}
	return warnings, nil
}

func (a *Agent) warnings(ctx context.Context, name string, managed map[string]bool) ([]string, error) {
	u, _, err := a.find(ctx, name)
	if err != nil {
		return nil, err
	}
	var load, file string
	var triggers, wantedBy []string
	err = a.getAll(ctx, u.path, []property{
		{unitIface, "LoadState", &load},
		{unitIface, "UnitFileState", &file},
		{unitIface, "TriggeredBy", &triggers},
		{unitIface, "WantedBy", &wantedBy},
	})
	if err != nil || load == "not-found" {
		return nil, err
	}
	var warnings []string
	if w := a.tangled(ctx, u); w != "" {
		warnings = append(warnings, w)
	}
	if w := a.atBoot(ctx, name, file, wantedBy); w != "" {
		warnings = append(warnings, w)
		wantedBy = nil // that is how it is enabled
	}
	slices.Sort(wantedBy)
	for _, w := range wantedBy {
		if !managed[w] {
			warnings = append(warnings, fmt.Sprintf("%s is started outside the cluster whenever %s starts, through a Wants= dependency", name, w))
		}
	}
	slices.Sort(triggers)
	for _, t := range triggers {
		if !managed[t] {
			warnings = append(warnings, fmt.Sprintf(
				"%s can be started by %s, outside the cluster; run: systemctl disable --now %s", name, t, t))
		}
	}
	return warnings, nil
}

// atBoot warns of a unit that is enabled, as the state of its file says; "" for others.
// A generator may have linked it to a service, as Debian's does with each PostgreSQL server. No command
// removes that link, and the unit starts at boot only if that service does.
func (a *Agent) atBoot(ctx context.Context, name, file string, wantedBy []string) string {
	if file == "enabled-runtime" && len(wantedBy) == 1 && suffixOf(wantedBy[0]) == ".service" {
		if starter, _, err := a.find(ctx, wantedBy[0]); err == nil { // after an error, the unit counts as enabled
			_ = a.getAll(ctx, starter.path, []property{{unitIface, "UnitFileState", &file}})
		}
		if file == "disabled" || file == "masked" {
			return ""
		}
		return fmt.Sprintf("%s is started at boot by %s, outside the cluster; run: systemctl disable %[2]s", name, wantedBy[0])
	}
	command := map[string]string{"enabled": "disable", "enabled-runtime": "disable --runtime"}[file]
	if command == "" {
		return ""
	}
	return fmt.Sprintf("%s is started at boot (%s), outside the cluster; run: systemctl %s %[1]s", name, file, command)
}

// StartsAtBoot reports whether the result of a validate-all warns that the unit is enabled.
func StartsAtBoot(r agents.Result) bool { return succeeded(r) && r.AtBoot != "" }

// BootWarning is that warning alone, of a result for which [StartsAtBoot] is true.
func BootWarning(r agents.Result) string { return r.AtBoot }
