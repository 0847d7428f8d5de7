package health

import (
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// leftRunning shows the resources that a node did not stop when its daemon ended, as in maintenance.
// The engine sees an empty node, but nothing has stopped them.
//
// Invariant: they are not reported as stopped. The operator's next step would be to use their disk elsewhere.
func (b *statusBuilder) leftRunning() {
	for _, node := range mapkeys.Sorted(b.state.Nodes) {
		kept := b.state.Nodes[node].Kept
		if len(kept) == 0 {
			continue
		}
		b.out.Placement = slices.Clone(b.out.Placement) // the decision is shared
		stopped := map[string][]*policy.Placement{}
		for i, p := range b.out.Placement {
			if name := state.BaseName(p.Resource); !lookup.Active(p) {
				stopped[name] = append(stopped[name], &b.out.Placement[i])
			}
		}
		var names []string
		for _, k := range kept {
			name := state.BaseName(k.Resource)
			names = append(names, name)
			if free := stopped[name]; len(free) > 0 {
				free[0].Node, free[0].Role, free[0].Unmanaged = node, b.keptRole(k), true
				stopped[name] = free[1:]
			}
		}
		b.warn("%s", LeftRunningText(node, strings.Join(names, ", ")))
	}
}

func (b *statusBuilder) keptRole(k state.Kept) policy.Role {
	switch clone := lookup.CloneOf(b.config, state.BaseName(k.Resource)); {
	case k.Promoted:
		return policy.RolePromoted
	case clone != "" && lookup.Promotable(b.config, clone):
		return policy.RoleUnpromoted
	}
	return policy.RoleStarted
}

func LeftRunningText(node, resources string) string {
	return fmt.Sprintf("%s left the cluster without stopping %s, which may still run there unmonitored: start its daemon again, or 'crm node fence %s'", node, resources, node)
}
