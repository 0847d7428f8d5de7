package api

import (
	"fmt"
	"slices"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// promotionDoubts names the promotions that a change leads to on nodes where the instance is degraded.
// A change that leaves a healthy promoted instance where it is has none.
func promotionDoubts(st *state.State, moves []Movement) []string {
	var out []string
	for _, m := range moves {
		before := promotedNodes(m.From)
		for _, node := range promotedNodes(m.To) {
			if why := degradedOn(st, m.Resource, node); why != "" && len(before) > 0 && !slices.Contains(before, node) {
				out = append(out, mayNotPromote(m.Resource, node, why))
			}
		}
	}
	return out
}

// promotionsAfterRestart names the promotions that follow a restart of the instance. Most agents drop their
// score at the stop and set a new one at the start, which no plan can foresee.
func promotionsAfterRestart(actions []policy.Action) []string {
	stopped := map[[2]string]bool{}
	var out []string
	for _, a := range actions {
		switch at := [2]string{state.BaseName(a.Resource), a.Node}; {
		case a.Kind != policy.ResourceAction:
		case a.Task == policy.TaskStop:
			stopped[at] = true
		case a.Task == policy.TaskPromote && stopped[at]:
			out = append(out, fmt.Sprintf("%s may be promoted on another node than %s: its agent can change the scores when it restarts", at[0], a.Node))
		}
	}
	return out
}

// followersOfRestart names what is ordered after the promotion of a clone whose promoted instance restarts,
// and has no stop in the plan. It stops all the same if no instance has a score in between.
func followersOfRestart(c *policy.Config, actions []policy.Action) []string {
	stopped, restarts := map[string]bool{}, map[string]bool{}
	for _, a := range actions {
		switch name := state.BaseName(a.Resource); {
		case a.Kind != policy.ResourceAction:
		case a.Task == policy.TaskStop:
			stopped[name], stopped[name+" "+a.Node] = true, true
		case a.Task == policy.TaskPromote && stopped[name+" "+a.Node]:
			restarts[name], restarts[cloneOf(c, name)] = true, true
		}
	}
	var out []string
	for _, k := range c.Constraints {
		o := k.Order
		if o == nil || !restarts[o.First] || o.FirstAction != policy.TaskPromote || o.Kind != "" && o.Kind != "Mandatory" {
			continue
		}
		if !slices.ContainsFunc(sortedKeys(state.Descendants(state.FindResource(c, o.Then))), func(part string) bool { return stopped[part] }) {
			out = append(out, fmt.Sprintf("%s may stop too, and start again on any node: it needs %s promoted, whose agent may withdraw its score while it restarts", o.Then, o.First))
		}
	}
	return out
}

func mayNotPromote(resource, node, why string) string {
	return fmt.Sprintf("%s was degraded on %s at its last monitor, so its promotion may fail: %s", resource, node, why)
}

func promotedNodes(list []policy.Placement) []string {
	var out []string
	for _, p := range list {
		if p.Role == policy.RolePromoted {
			out = append(out, p.Node)
		}
	}
	return out
}
