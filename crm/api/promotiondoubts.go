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
