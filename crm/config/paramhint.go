package config

import (
	"strings"

	"github.com/hashicorp/hcl/v2"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/internal/change/static"
	"github.com/holdfast-ha/holdfast/policy"
)

// checkParamType checks a value against the type that its agent declares. For a
// built-in agent a mismatch is an error. The types of installed agents are often
// wrong ("5s" as the default of an integer), so there it is a warning, and not even
// that if the agent's own default does not fit the type.
func (d *decoder) checkParamType(rng hcl.Range, r policy.Resource, p policy.Pair, def *agents.Parameter) {
	installed := r.Class == "ocf" || r.Class == static.FenceClass && strings.HasPrefix(r.Type, "fence_")
	usual := policy.Pair{Name: p.Name, Value: def.Default}
	if installed && def.Default != "" && !fits(func(d *decoder) { d.checkParamValue(hcl.Range{}, usual, def, false) }) {
		return
	}
	d.checkParamValue(rng, p, def, installed)
}
