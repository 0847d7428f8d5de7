package roller

import (
	"cmp"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/change/preview"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/roll"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// Order sorts the nodes of a roll: those with few services first, then those with primaries, the leader last.
// So a primary mostly moves once, to a node that is done.
func Order(st *state.State, w preview.World, nodes []string) []string {
	j, weight := &judge{World: w, st: st}, map[string][2]int{}
	if j.whyUndecided() == "" {
		for _, at := range j.decision.Plan.Current {
			if was := weight[at.Node]; lookup.Active(at) {
				weight[at.Node] = [2]int{was[0] + count(at.Role == policy.RolePromoted), was[1] + 1}
			}
		}
	}
	return slices.SortedStableFunc(slices.Values(nodes), func(a, b string) int {
		return cmp.Or(count(a == w.Cluster.Leader)-count(b == w.Cluster.Leader), weight[a][0]-weight[b][0], weight[a][1]-weight[b][1])
	})
}

// Foresee says what the turn of a node would move, and what it would wait for, if it came now. No node is asked.
func Foresee(st *state.State, w preview.World, spec roll.Spec, nodes []apitypes.RollNode) {
	j := &judge{World: w, st: st, spec: spec}
	devices := lookup.FenceDevices(st)
	for i := range nodes {
		n := &nodes[i]
		p, why := j.mayGo([]string{n.Node})
		if n.Waits = why; p == nil || !spec.Drain {
			continue
		}
		n.Work = affectedWork(p, spec, n.Node)
		for _, m := range p.Moves {
			if !devices[m.Resource] {
				n.Moves = append(n.Moves, moveText(m, n.Node))
			}
		}
	}
}

// moveText tells a movement without the instances of a clone that stay.
func moveText(m lookup.Movement, node string) string {
	from, to := lookup.PromotedNodes(m.From), lookup.PromotedNodes(m.To)
	switch {
	case len(to) > 0 && !slices.Equal(from, to):
		return m.Resource + ": " + strings.Join(to, ", ") + " is promoted"
	case len(m.To) > 0 && len(m.To) < len(m.From):
		return m.Resource + ": stops on " + node + " only"
	}
	return m.String()
}
