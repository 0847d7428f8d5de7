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
