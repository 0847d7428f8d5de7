package precheck

import (
	"cmp"
	"slices"

	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/policy"
)

// Strictness says which findings refuse a configuration.
type Strictness struct {
	Force   bool // only what could never run anywhere
	Lenient bool // none
}

// remark is the heading of what a node says of a resource that it could run, such as that
// systemd starts it at boot as well.
const remark = "Runs, but"

// checkFails is the heading of a new health check that did not pass.
const checkFails = "The check fails now"

// scriptFails is the heading of a new tracked script that did not pass.
const scriptFails = "The script fails now"

// The headings of what two resources have.
const (
	twiceDisk = "Two owners of a disk"
	twiceUnit = "Two owners of a unit"
)

// FromNodes says whether a diagnostic is what nodes said.
func FromNodes(d config.Diagnostic) bool {
	return slices.Contains([]string{remark, firewallDoubt, checkFails, scriptFails, portInUse, twiceDisk, twiceUnit, Doubt.String(), Lack.String(), Wrong.String()}, d.Title)
}

// Diagnostics tells findings at the lines that they are about.
func Diagnostics(set config.Set, dec *config.Decoded, found []Finding, strict Strictness) config.Diagnostics {
	var out config.Diagnostics
	for _, f := range found {
		at := cmp.Or(f.check, dec.FindParameter(f.Resource, f.Parameter))
		if i := slices.IndexFunc(dec.Alerts, func(a config.Alert) bool { return a.Name == f.Resource }); i >= 0 {
			at = cmp.Or(at, dec.Alerts[i].Pos)
		}
		d := config.Diagnostic{
			Severity: config.Warning, Title: f.Weight.String(), Text: f.String(), File: at.File, Start: config.Point{Line: at.Line},
		}
		switch {
		case f.check != (policy.Pos{}):
			d.Title = checkFails
		case f.heading != "":
			d.Title = f.heading
		case f.runs && f.Weight == Doubt:
			d.Title = remark
		}
		switch {
		case strict.Lenient || f.Weight == Doubt:
		case f.Weight == Wrong:
			d.Severity = config.Error
		case !strict.Force:
			d.Severity, d.Text = config.Error, d.Text+" (-F applies it all the same)"
		}
		out = append(out, d)
	}
	return config.Locate(set, out)
}
