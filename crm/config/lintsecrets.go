package config

import (
	"maps"
	"regexp"
	"slices"

	"github.com/holdfast-ha/holdfast/crm/internal/change/static"
)

// quotedSecret is a call of secret() that has ended up inside the quotes, or the shell's way to write one.
var quotedSecret = regexp.MustCompile(`^secret(\(['"]?[\w.-]+['"]?\)|:text=secret:[\w.-]+)$`)

// lintQuotedSecrets warns of parameters that only look like a secret. The value is not repeated:
// it may be a password all the same.
func (d *decoder) lintQuotedSecrets() {
	for _, top := range d.out.Policy.Resources {
		for _, r := range static.Primitives(top) {
			params := static.Flat(r.Params)
			for _, name := range slices.Sorted(maps.Keys(params)) {
				if quotedSecret.MatchString(params[name]) {
					d.cautionf(d.lineRange(static.ParamPos(r, name)), "Not a secret", `the agent gets this text as it stands; a secret is written as %s = secret("NAME"), without quotes around it`, name)
				}
			}
		}
	}
}
