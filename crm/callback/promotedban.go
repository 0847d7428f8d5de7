package callback

import (
	"context"
	"slices"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer/model"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// isPromotable is whether a resource is a promotable clone, or part of one.
func isPromotable(c *policy.Config, name string) bool {
	r := state.FindResource(c, whole(c, name))
	if r == nil {
		return false
	}
	text, _ := model.Value(r.Meta, "promotable")
	return policy.IsTrue(text)
}

// banPromoted keeps the promoted role off a node, by default the one that has it. A setting has no
// role, so this is a constraint in the configuration, with the id that Pacemaker gives it and
// that 'crm resource clear' deletes.
func (c *call) banPromoted(ctx context.Context, name, node, lifetime string) error {
	if lifetime != "" || c.byAgent() {
		return usage("a ban of the promoted role is a constraint in the configuration: it has no lifetime, and an agent cannot make it")
	}
	all, err := c.daemon.StateAsAllowed(ctx)
	if err != nil {
		return err
	}
	st, err := c.daemon.Status(ctx)
	if err != nil {
		return err
	}
	if _, err := resourceOf(st, name); err != nil {
		return err
	}
	if !isPromotable(all.Config.Policy, name) {
		return usage(name + " is not promotable: leave out --promoted")
	}
	name = whole(st.Shape, name)
	if node == "" {
		nodes := promotedOn(st.Resources, name)
		if len(nodes) != 1 {
			return usage(name + " is not promoted on exactly one node: name the node")
		}
		node = nodes[0]
	}
	id := "cli-ban-" + name + "-on-" + node
	if slices.ContainsFunc(all.Config.Policy.Constraints, func(k policy.Constraint) bool { return k.ID() == id }) {
		return nil
	}
	return c.changeBy(ctx, "configure", "location", id, name, "role=Promoted", "-inf:", node)
}

// promotedOn are the nodes on which a clone is promoted.
func promotedOn(list []api.Resource, clone string) []string {
	var nodes []string
	var walk func([]api.Resource, bool)
	walk = func(list []api.Resource, inside bool) {
		for _, r := range list {
			for _, p := range r.Instances {
				if (inside || r.ID == clone) && p.Role == policy.RolePromoted && !slices.Contains(nodes, p.Node) {
					nodes = append(nodes, p.Node)
				}
			}
			walk(r.Children, inside || r.ID == clone)
		}
	}
	walk(list, false)
	return nodes
}
