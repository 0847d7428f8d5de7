package health

import (
	"slices"
	"sync"

	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/health/report"
	"github.com/holdfast-ha/holdfast/crm/internal/service/reach"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/internal/plain"
	"github.com/holdfast-ha/holdfast/policy"
)

// unreachedAddresses has one finding for each address of reaches that a node lacks, if that may run what needs it.
func unreachedAddresses(b *report.Builder) {
	needs := reach.Needs(b.State.Config.Policy)
	ruledOut := sync.OnceValue(func() func(resource, node string) bool { return policy.RuledOut(b.State.Allowed(b.Now)) })
	for _, address := range reach.Addresses(needs) {
		needing := slices.DeleteFunc(slices.Clone(needs), func(n reach.Need) bool { return !slices.Contains(n.Addresses, address) })
		nodes := map[reach.Result][]string{}
		for _, name := range mapkeys.Sorted(b.State.Nodes) {
			n := b.State.Nodes[name]
			result := reach.Of(n.Attributes, address)
			mayRun := func(need reach.Need) bool { return !ruledOut()(need.Top.ID, name) }
			if n.Phase == state.PhaseMember && result != "" && (result == reach.Yes || slices.ContainsFunc(needing, mayRun)) {
				nodes[result] = append(nodes[result], name)
			}
		}
		if unable := nodes[reach.Unable]; unable != nil {
			b.Warn(decide.NotReached, "%s is not tested on %s: the daemon does not have permission to send pings", address, plain.Few(unable, 4))
		}
		if nodes[reach.No] != nil {
			unreached(b, address, needing, nodes[reach.No], len(nodes[reach.Yes])+len(nodes[reach.Unsure]) == 0)
		}
	}
}

// unreached is critical if a resource serves from a node that reaches none of its addresses, or fewer than another node.
func unreached(b *report.Builder, address string, needing []reach.Need, nodes []string, all bool) {
	who := plain.Few(nodes, 4) + map[bool]string{true: " does", false: " do"}[len(nodes) == 1] + " not reach "
	if all {
		who = "no node reaches "
	}
	for _, need := range needing {
		for _, node := range nodes {
			reached := func(other string) bool { return reach.Of(b.State.Nodes[node].Attributes, other) == reach.Yes }
			if servesFrom(b, need.Top, node) && !(all && slices.ContainsFunc(need.Addresses, reached)) {
				b.Critical(decide.NotReached, "%s%s, so %s on %s may be unavailable", who, address, need.Top.ID, node).About(need.Top.ID, node)
				return
			}
		}
	}
	names := lists.Map(needing, func(n reach.Need) string { return n.Top.ID })
	f := b.Warn(decide.NotReached, "%s%s, which is needed by %s", who, address, plain.Few(names, 3))
	if len(nodes) == 1 {
		f.On(nodes[0])
	}
}

// servesFrom reports whether a resource is on a node, and no instance of it could stand in.
func servesFrom(b *report.Builder, top *policy.Resource, node string) bool {
	parts := state.Descendants(top)
	return slices.ContainsFunc(b.Decision.Plan.Current, func(p policy.Placement) bool {
		return p.Node == node && parts[state.BaseName(p.Resource)] && lookup.Active(p) && (top.Kind != policy.Clone || p.Role == policy.RolePromoted)
	})
}
