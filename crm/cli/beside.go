package cli

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/config"
)

// hintAtCopies adds what to type to an error about names that are defined twice, where files
// came as new documents beside those in force: a copy with another name, such as
// cluster.good, was most likely meant to replace the original.
func hintAtCopies(ctx context.Context, a *App, docs []config.Document, err error) error {
	twice := slices.DeleteFunc(slices.Clone(diagnosticsOf(err)), func(d config.Diagnostic) bool { return d.Title != config.DuplicateName })
	if len(twice) == 0 {
		return err
	}
	base, silence := a.API().Config(ctx)
	if silence != nil {
		return err // nothing is in force here
	}
	set := base.Set()
	var hints []string
	for _, d := range docs {
		if _, known := set.Document(d.Name); known {
			continue
		}
		if old := clashing(set, d.Name, twice); old != "" {
			hints = append(hints, replaceText(cmp.Or(a.origins[d.Name], d.Name), d.Name, old))
		}
	}
	if len(hints) > 0 && a.Output != JSON { // the hint comes last, or many errors would scroll it away
		a.printFindings(diagnosticsOf(err))
		err = exitf(ExitConfig, "the configuration is invalid: see above")
	}
	for _, hint := range hints {
		a.note("%s", hint)
	}
	return err
}

// clashing is the document in force that defines what a new one defines, too. Either may
// be the one at which the error stands.
func clashing(inForce config.Set, fresh string, twice config.Diagnostics) string {
	for _, x := range twice {
		for _, d := range inForce.Documents {
			if x.File == d.Name && strings.Contains(x.Text, " at "+fresh+":") || x.File == fresh && strings.Contains(x.Text, " at "+d.Name+":") {
				return d.Name
			}
		}
	}
	return ""
}
