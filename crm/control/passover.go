package control

import (
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// promotionTries is how often a promotion may fail on a node before another node gets its turn.
const promotionTries = 3

// passOver handles a plan that promotes an instance where that has failed again and again. Without a
// migration-threshold the node with the best score would be tried for ever, while healthy instances
// wait. It decides again with that role forbidden there, until the failures are cleaned up.
//
// Invariant: the last node that may be promoted is never passed over, nor one that is promoted now.
func (d *Decision) passOver(s *state.State, again func(*policy.Config) (*policy.Plan, error)) error {
	var tried []string
	for _, a := range d.Plan.Actions {
		if name := state.BaseName(a.Resource); a.Task == policy.TaskPromote && a.Kind == policy.ResourceAction &&
			failedPromotions(s.Nodes[a.Node], name) >= promotionTries && !slices.Contains(tried, name) {
			tried = append(tried, name)
		}
	}
	for _, name := range tried {
		top, parts := topsOf(d.Input.Config)[name], map[string]bool{name: true}
		if top == nil {
			continue
		}
		var bans []temporaryBan
		for _, node := range sortedKeys(s.Nodes) {
			count := failedPromotions(s.Nodes[node], name)
			if count < promotionTries || slices.Contains(promotedOn(d.Plan.Current, parts), node) {
				continue
			}
			at := policy.Location{ID: "promotion-of-" + name + "-failed-on-" + node, Resource: top.ID, Node: node, Role: string(policy.RolePromoted)}
			bans = append(bans, temporaryBan{at, passedOver(name, node, count)})
		}
		asMany := func(plan *policy.Plan) bool {
			return len(promotedOn(plan.Placement, parts)) >= len(promotedOn(d.Plan.Placement, parts))
		}
		if _, err := d.tryBans(bans, again, asMany); err != nil {
			return err
		}
	}
	return nil
}

// PassedOver says why the parts of a resource are not promoted on a node while another node can be.
func PassedOver(s *state.State, resource, node string) []policy.Reason {
	var out []policy.Reason
	for _, name := range sortedKeys(state.Descendants(state.FindResource(s.Config.Policy, resource))) {
		if count := failedPromotions(s.Nodes[node], name); count >= promotionTries {
			out = append(out, passedOver(name, node, count))
		}
	}
	return out
}

func passedOver(name, node string, failures int64) policy.Reason {
	return policy.Reason{
		Rule: "failed-too-often", Object: name,
		Text: fmt.Sprintf("the promotion of %s failed %d times on %s: 'crm resource cleanup %[1]s' lets it try again", name, failures, node),
	}
}

// failedPromotions counts those of a primitive's instances on a node.
func failedPromotions(n *state.Node, primitive string) (count int64) {
	if n == nil {
		return 0
	}
	for key, f := range n.Failures {
		if instance, op, _ := strings.Cut(key, "#"); op == policy.TaskPromote+"_0" && state.BaseName(instance) == primitive {
			count += f.Count
		}
	}
	return count
}

// promotedOn are the nodes with a healthy promoted instance of some resources.
func promotedOn(list []policy.Placement, parts map[string]bool) (nodes []string) {
	for _, p := range instances(list, parts) {
		if p.Role == policy.RolePromoted && !p.Failed && p.Pending == "" {
			nodes = append(nodes, p.Node)
		}
	}
	return nodes
}
