package precheck

import (
	"cmp"
	"maps"
	"slices"

	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/fault"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
)

// Strictness says which findings refuse a configuration.
type Strictness struct {
	Force   bool // only what could never run anywhere
	Lenient bool // none: the cluster has had this configuration before
}

const runsBut = "Runs, but"

// titles are the headings of diagnostics. A code that has none gets that of its level.
var (
	titles = map[finding.Code]string{
		AgentRemark: runsBut, fault.StartsAtBoot: runsBut, CheckProgramMissing: runsBut, UnitActiveTwice: runsBut, UnitStopsSlowly: runsBut,
		AlertUndeliverable: runsBut, fault.NoWatchdog: runsBut, fault.Balancing: runsBut,
		CheckFails: "The check fails now", ServersFail: "The check fails now", ScriptFails: "The script fails now",
		DiskAlias: "Two owners of a disk", UnitAlias: "Two owners of a unit", PortInUse: "The port is in use", FirewallDoubt: "Check the firewall",
	}
	levelTitles = map[finding.Level]string{finding.Warn: "May not run", finding.NeedsForce: "Can not run", finding.Refuse: "Wrong parameter"}
)

// Diagnostics weighs findings, and puts them at the lines that they are about.
func Diagnostics(set config.Set, dec *config.Decoded, found finding.List, strict Strictness) (out config.Diagnostics) {
	var before finding.List
	if strict.Lenient {
		before = found
	}
	for i, f := range finding.Weigh(before, found, strict.Force) {
		f.At = cmp.Or(f.At, dec.FindParameter(f.Resource, f.Object))
		if at := slices.IndexFunc(dec.Alerts, func(a config.Alert) bool { return a.Name == f.Object }); at >= 0 && f.Code == AlertUndeliverable {
			f.At = dec.Alerts[at].Pos
		}
		out = append(out, config.Diagnose(cmp.Or(titles[f.Code], levelTitles[found[i].Level]), f))
	}
	return config.Locate(set, out)
}

// FromNodes reports whether a diagnostic is what nodes said.
func FromNodes(d config.Diagnostic) bool {
	return slices.Contains(sharedCodes, d.Code) || slices.ContainsFunc(Codes, func(e finding.Explanation) bool { return has(d, e.Code) })
}

// IsDoubt reports whether a diagnostic of the nodes names something that need not be a fault.
func IsDoubt(d config.Diagnostic) bool { return has(d, FirewallDoubt) }

// has reports whether a diagnostic has a code. A daemon of the releases sends only the heading.
func has(d config.Diagnostic, code finding.Code) bool {
	if d.Code != "" {
		return d.Code == code
	}
	return d.Title != "" && d.Title == titles[code] || code == ValidationFailed && slices.Contains(slices.Collect(maps.Values(levelTitles)), d.Title)
}
