package nodetest

import (
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/change/precheck"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/internal/service/lb"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// Service is a cloned primitive that the tracked script of a resource seems to test. Mostly no constraint
// ties the two, so the engine does not know that the resource serves nobody without it.
type Service struct{ Service, Script, Resource string }

func Services(st *state.State, now time.Time) (out []Service) {
	c := st.Config.Policy
	scripts := precheck.Scripts(st, now)
	if len(scripts) == 0 {
		return nil
	}
	clones := &policy.Config{Resources: slices.DeleteFunc(slices.Clone(c.Resources), func(r policy.Resource) bool { return r.Kind != policy.Clone })}
	for _, t := range All(c) {
		state.EachResource(clones, func(r *policy.Resource) {
			if r.Kind != policy.Primitive || scripts[r.ID] != nil {
				return
			}
			for _, script := range scripts[t.Name] {
				if found := (Service{r.ID, t.Name, t.Resource}); script.TestsResource(r) && !slices.Contains(out, found) {
					out = append(out, found)
				}
			}
		})
	}
	return out
}

// Ordered reports whether an order ties the service to a part of the resource. Beside one in the other direction,
// the advised one would make a loop.
func (t Service) Ordered(c *policy.Config) bool {
	service, parts := state.Descendants(state.FindResource(c, lookup.CloneOf(c, t.Service))), lb.WithVirtualServers(c, t.Resource)
	return slices.ContainsFunc(c.Constraints, func(k policy.Constraint) bool {
		return k.Order != nil && (service[k.Order.First] && parts[k.Order.Then] || parts[k.Order.First] && service[k.Order.Then])
	})
}
