package adopt

import (
	"context"

	"github.com/holdfast-ha/holdfast/policy"
)

// restoreDelays gives the attributes of ping resources their dampening again. Pacemaker takes a delay
// from the update that creates an attribute, and the copy has none. The services do not depend on
// this, so a failure is only reported.
func (a *Adoption) restoreDelays(ctx context.Context, rec *record, c *policy.Config) {
	for _, r := range primitives(c) {
		if r.Class != "ocf" || r.Provider != "pacemaker" || r.Type != "ping" {
			continue
		}
		name, delay := parameter(r, "name", "pingd"), parameter(r, "dampen", "5s")
		if _, copied := rec.Attributes[name]; !copied {
			continue
		}
		if err := a.Pacemaker.do(ctx, "attrd_updater", "--update-delay", "--node="+rec.Node, "--name="+name, "--delay="+delay); err != nil {
			a.step("%s is not dampened until you restart %s: %v", name, r.ID, err)
		}
	}
}

// parameter is the first value that a resource has for a parameter without a rule.
func parameter(r *policy.Resource, name, fallback string) string {
	for _, set := range r.Params {
		for _, p := range set.Pairs {
			if p.Name == name && p.Value != "" && len(set.Rules) == 0 {
				return p.Value
			}
		}
	}
	return fallback
}
