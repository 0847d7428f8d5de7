package config

import (
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/language/lint"
	"github.com/holdfast-ha/holdfast/crm/internal/language/syntax"
)

// formerGrave are the titles by which releases without codes marked their questions. A daemon of such a release
// may answer during an upgrade.
var formerGrave = map[string]finding.Code{
	"Fencing disabled": lint.FencingDisabled, "Majority ignored": lint.MajorityIgnored, "Hopeless timeout": lint.HopelessTimeout,
	"Without its file system": lint.MountRemoved, "Endless wait": syntax.OrderLoop,
}
