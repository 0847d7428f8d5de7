package api

import (
	"slices"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// downAfter names the primitives that serve in a state and not after a plan. The plan's placement
// still has what is left on a node that can not be fenced, and what is blocked. Fence devices serve nobody.
func (p *Plan) downAfter(from *state.State, before []policy.Placement) []string {
	after := byResource(slices.DeleteFunc(slices.Clone(p.Placement), func(at policy.Placement) bool {
		return slices.ContainsFunc(p.Nodes, func(n policy.NodeView) bool { return n.Name == at.Node && n.Unclean }) ||
			slices.ContainsFunc(p.Blocked, func(b policy.Blocked) bool {
				return b.Resource == at.Resource && b.Node == at.Node && (b.Task == policy.TaskStart || b.Task == policy.TaskPromote)
			})
	}))
	promoted := func(at policy.Placement) bool { return at.Role == policy.RolePromoted }
	var down []string
	for name, was := range byResource(before) {
		if len(after[name]) > 0 && (!slices.ContainsFunc(was, promoted) || slices.ContainsFunc(after[name], promoted)) {
			continue
		}
		if r := state.FindResource(from.Config.Policy, name); r != nil && r.Class != "stonith" && !slices.Contains(p.AfterPromotion, name) {
			down = append(down, name)
		}
	}
	slices.Sort(down)
	return down
}
