package callback

import (
	"context"
	"fmt"
	"slices"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer/model"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// constraints lists the locations and colocations of a resource, or of the group or clone that
// it is part of; with stack also those of all that are colocated with it.
func (r *resourceCall) constraints(ctx context.Context, stack bool) error {
	name, v, err := r.existing(ctx)
	if err != nil {
		return err
	}
	cfg := v.config()
	queue := []string{name}
	seen := map[string]bool{}
	for ; len(queue) > 0; queue = queue[1:] {
		top := around(cfg.Resources, queue[0])
		if top == nil || seen[top[0].ID] {
			continue
		}
		seen[top[0].ID] = true
		if others := r.printConstraints(cfg, state.FindResource(cfg, top[0].ID)); stack {
			queue = append(queue, others...)
		}
	}
	if len(cfg.Tags) > 0 || slices.ContainsFunc(cfg.Constraints, func(c policy.Constraint) bool {
		return len(c.Sets()) > 0 || c.Location != nil && (c.Location.Node == "" || c.Location.Pattern != "")
	}) {
		fmt.Fprintf(r.errs, "Constraints with sets, rules, patterns or tags are not listed; to see them, run: crm resource constraints %s\n", name)
	}
	return nil
}

// printConstraints prints those of one top-level resource, and names what it is colocated with.
func (r *resourceCall) printConstraints(cfg *policy.Config, rsc *policy.Resource) (others []string) {
	parts := state.Descendants(rsc)
	dependents, locations := block{title: "Resources colocated with " + rsc.ID}, block{title: "Locations"}
	primaries := block{title: "Resources " + rsc.ID + " is colocated with"}
	for _, c := range cfg.Constraints {
		switch l, with := c.Location, c.Colocation; {
		case l != nil && parts[l.Resource] && l.Node != "":
			locations.item(1, "Node %s (score=%s, id=%s, rsc=%s)", l.Node, l.Score, l.ID, l.Resource)
		case with != nil && parts[with.With]:
			dependents.item(1, "%s (score=%s, id=%s)", with.Resource, with.Score, with.ID)
			others = append(others, with.Resource)
		case with != nil && parts[with.Resource]:
			primaries.item(1, "%s (score=%s, id=%s)", with.With, with.Score, with.ID)
			others = append(others, with.With)
		}
	}
	for _, b := range []block{dependents, locations, primaries} {
		fmt.Fprint(r.out, b.text(true))
	}
	return others
}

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
		return usage("a ban of the promoted role is stored in the configuration, so it cannot have a lifetime or be created by a resource agent")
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
			return usage(name + " is not promoted on exactly one node: specify the node")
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
