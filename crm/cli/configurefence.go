package cli

import (
	"context"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/policy"
)

// keepsProvenDevice refuses to change a fence device that has no node to run on, if a node depends
// on it. It counts only because it has answered before. Once changed it has not, and no rollback
// makes up for that: nothing would start on that node until a fence test.
func keepsProvenDevice(ctx context.Context, a *App, p *api.Plan) error {
	if len(p.Exposed) == 0 || p.Diagnostics.FencingOff() || a.Force {
		return nil
	}
	st, err := a.API().Status(ctx)
	if err != nil {
		return err
	}
	for _, c := range p.Changes {
		r := findResource(st.Resources, c.ID)
		if c.Sign != config.Changed || r == nil || !strings.HasPrefix(r.Agent, "stonith:") || r.Disabled {
			continue
		}
		if !slices.ContainsFunc(r.Instances, func(i policy.Placement) bool { return i.Role != policy.RoleStopped }) {
			return exitf(ExitUnsafe, "%s runs nowhere, so its new definition could not be tried, and nothing would start or restart on %s until it has: "+
				"first bring a node online where it may run, or remove its ban, which is not needed here ('crm explain %[1]s'); or change it with crm -F, and then run 'crm fence test %[3]s'",
				c.ID, strings.Join(p.Exposed, ", "), p.Exposed[0])
		}
	}
	return nil
}
