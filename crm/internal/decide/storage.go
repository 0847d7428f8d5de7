package decide

import (
	"slices"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/internal/trait"
	"github.com/holdfast-ha/holdfast/policy"
)

// storageStillLost recognizes the loss of a disk array, which fails the stops of different resources on different nodes.
// If the storage under a failure has failed too, it returns an earlier fenced node and its storage that still works nowhere.
func (p *sparing) storageStillLost(plan *policy.Plan, n *state.Node, f policy.FenceCause) (fenced, storage string) {
	if len(p.s.FencedFor) == 0 || p.brokenStorage(plan, f.Resource) == "" {
		return "", ""
	}
	for _, earlier := range p.s.FencedFor {
		if p.s.FencedBefore(earlier.Cause, n, f.At) == nil {
			continue
		}
		if storage := p.brokenStorage(plan, earlier.Cause); storage != "" {
			return earlier.Node, storage
		}
	}
	return "", ""
}

// brokenStorage returns a volume or file system that is related to a resource, should run, and works on no node.
func (p *sparing) brokenStorage(plan *policy.Plan, resource string) string {
	for _, name := range mapkeys.Sorted(Related(p.s, resource)) {
		if (trait.Mount | trait.Volume).Of(state.FindResource(p.c, name)) && !slices.ContainsFunc(plan.Current, func(x policy.Placement) bool {
			n := p.s.Nodes[x.Node] // the plan shows neither failures nor pending starts on a node that it would fence
			return state.BaseName(x.Resource) == name && (x.Disabled || n != nil && !x.Failed && n.RunsWell(name))
		}) {
			return name
		}
	}
	return ""
}
