package decide

import (
	"cmp"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// TopIndex has the outermost resource that each resource is a part of.
type TopIndex map[string]*policy.Resource

// TopOn is a top-level resource on a node.
type TopOn struct {
	Top  *policy.Resource
	Node string
}

// TopsOf indexes a configuration.
func TopsOf(c *policy.Config) TopIndex { return c.Tops() }

// Of returns the outermost resource around an instance, or nil.
func (t TopIndex) Of(instance string) *policy.Resource { return t[state.BaseName(instance)] }

// active returns where each resource has an active part.
func (t TopIndex) active(places []policy.Placement) map[TopOn]bool {
	out := map[TopOn]bool{}
	for _, p := range places {
		if p.Role != policy.RoleStopped {
			out[TopOn{t.Of(p.Resource), p.Node}] = true
		}
	}
	return out
}

// worth counts the active instances of each resource, promoted ones twice. may caps the roles of some parts.
func (t TopIndex) worth(places []policy.Placement, may map[string]policy.Role) map[*policy.Resource]int {
	out := map[*policy.Resource]int{}
	for _, p := range places {
		role := cmp.Or(may[p.Resource], p.Role)
		if role != policy.RoleStopped {
			out[t.Of(p.Resource)]++
		}
		if role == policy.RolePromoted {
			out[t.Of(p.Resource)]++
		}
	}
	return out
}
