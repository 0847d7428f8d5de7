package health

import (
	"fmt"

	"github.com/holdfast-ha/holdfast/crm/internal/fault"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/state"
)

// CouldNotRun says what a node lacks for some resources.
func CouldNotRun(resources []string, why string) string { return fault.CouldNotRun(resources, why) }

// StartDoubts names the resources that move to a node which has said that it could not run them.
func StartDoubts(st *state.State, moves []lookup.Movement) []string {
	var out []string
	for _, m := range moves {
		for _, to := range m.To {
			if why := unfitFor(st.Nodes[to.Node], m.Resource); why != "" {
				out = append(out, fmt.Sprintf("%s would fail to start on %s: %s", m.Resource, to.Node, why))
			}
		}
	}
	return out
}

func unfitFor(n *state.Node, resource string) string {
	if n == nil {
		return ""
	}
	for _, f := range n.Faults().Of(fault.Lacks...).About(resource) {
		return f.Text
	}
	return ""
}
