package api

import (
	"fmt"
	"slices"

	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// The engine expects every failed instance of a clone to recover, so it moves what must run with the clone
// to such a node as to any other. An operator's command has to object.

// toFailingInstances names the resources that move from a good instance of their clone to one that fails its check or monitor.
func toFailingInstances(st *state.State, moves []lookup.Movement) (out []string) {
	c := st.Config.Policy
	if len(moves) == 0 {
		return nil
	}
	clones := map[string]map[string]bool{}
	for i := range c.Resources {
		if top := &c.Resources[i]; top.Kind == policy.Clone {
			clones[top.ID] = state.Descendants(top)
		}
	}
	for _, tie := range state.Ties(c) {
		clone := clones[tie.With]
		if clone == nil || tie.Apart {
			continue
		}
		parts := state.Descendants(state.FindResource(c, tie.Resource))
		for _, m := range moves {
			if !parts[m.Resource] || len(m.From) != 1 || len(m.To) != 1 || lookup.WhyFailing(st.Nodes[m.From[0].Node], clone) != "" {
				continue
			}
			if why := lookup.WhyFailing(st.Nodes[m.To[0].Node], clone); why != "" {
				out = append(out, fmt.Sprintf("%s may not serve on %s: %s", tie.Resource, m.To[0].Node, why))
				break
			}
		}
	}
	return slices.Compact(out)
}
