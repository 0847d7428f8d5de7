package health

import (
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/state"
)

// couldNotRun begins the lines of [AilmentsAttribute] that tell what a node lacks for resources.
const couldNotRun = "it could not run "

// CouldNotRun is such a line.
func CouldNotRun(resources []string, why string) string {
	return couldNotRun + strings.Join(resources, ", ") + ": " + why
}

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
	for line := range strings.Lines(n.Attributes[apitypes.AilmentsAttribute]) {
		rest, ok := strings.CutPrefix(strings.TrimSpace(line), couldNotRun)
		if names, why, _ := strings.Cut(rest, ": "); ok && slices.Contains(strings.Split(names, ", "), resource) {
			return why
		}
	}
	return ""
}
