// Package codes collects the explanations of all diagnostic codes, for 'crm explain CODE' and the reference
// manual.
package codes

import (
	"cmp"
	"slices"

	"github.com/holdfast-ha/holdfast/crm/internal/access/grant"
	"github.com/holdfast-ha/holdfast/crm/internal/change/ops"
	"github.com/holdfast-ha/holdfast/crm/internal/change/precheck"
	"github.com/holdfast-ha/holdfast/crm/internal/change/rules"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/clicodes"
	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/internal/fault"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/language/lint"
	"github.com/holdfast-ha/holdfast/crm/internal/language/syntax"
	"github.com/holdfast-ha/holdfast/crm/internal/node/backend"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/health"
	"github.com/holdfast-ha/holdfast/crm/internal/sites/protocol"
)

// tables has one line for each package that makes findings.
var tables = [][]finding.Explanation{
	backend.Codes,
	grant.Codes,
	ops.Codes,
	rules.Codes(),
	clicodes.Codes,
	syntax.Codes,
	fault.Codes,
	fault.DeliveryCodes,
	lint.Codes,
	decide.Codes,
	health.Codes,
	protocol.Codes,
	precheck.Codes,
}

// All are the explanations, sorted by code.
func All() []finding.Explanation {
	all := slices.Concat(tables...)
	slices.SortFunc(all, func(a, b finding.Explanation) int { return cmp.Compare(a.Code, b.Code) })
	return all
}

// Explain finds the explanation of a code.
func Explain(code finding.Code) (finding.Explanation, bool) {
	for _, table := range tables {
		if i := slices.IndexFunc(table, func(x finding.Explanation) bool { return x.Code == code }); i >= 0 {
			return table[i], true
		}
	}
	return finding.Explanation{}, false
}
