package config

import (
	"slices"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"

	"github.com/holdfast-ha/holdfast/crm/internal/change/syntax"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/policy"
)

// Problems turns what the policy engine says of a configuration into
// diagnostics with the source lines of the documents that it was decoded from.
func Problems(set Set, problems []policy.Problem) Diagnostics {
	var found Diagnostics
	for _, p := range problems {
		title, f := "Questionable configuration", finding.Finding{Code: syntax.Questionable, Level: finding.Warn, Object: p.Object, At: p.Pos, Text: p.Text}
		if p.Error {
			title, f.Code, f.Level = "Impossible configuration", syntax.Impossible, finding.Refuse
		} else if p.Grave {
			title, f.Level = "Endless wait", finding.Ask
		}
		if p.Grave {
			f.Code = syntax.OrderLoop
		}
		if p.Object != "" {
			f.Text = p.Object + ": " + f.Text
		}
		found = append(found, Diagnose(title, f))
	}
	return Locate(set, found)
}

// Locate completes diagnostics of which only the document and the line are known, with the
// place in that line and its text.
func Locate(set Set, found Diagnostics) Diagnostics {
	r := &report{files: map[string]*file{}}
	for _, doc := range set.Documents {
		if !slices.ContainsFunc(found, func(d Diagnostic) bool { return d.File == doc.Name }) {
			continue // parsing a large document takes long
		}
		f := &file{name: doc.Name, text: doc.Text}
		if _, why := checkLimits(doc.Text, doc.Name); why == "" {
			parsed, _ := hclsyntax.ParseConfig(doc.Text, doc.Name, hcl.InitialPos)
			f.body, _ = parsed.Body.(*hclsyntax.Body)
		}
		r.files[doc.Name] = f
	}
	for _, d := range found {
		r.keep(d, r.lineRange(d.Pos()))
	}
	return r.finish()
}
