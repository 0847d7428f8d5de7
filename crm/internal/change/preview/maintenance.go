package preview

import (
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// Released picks what a change takes out of maintenance: resources, on all nodes, and nodes, with all that may run
// there. It is nil if there is nothing.
func (p *Preview) Released() func(resource, node string) bool {
	resources, nodes := map[string]bool{}, map[string]bool{}
	stays := map[lookup.Arrival]bool{}
	for _, at := range p.First.Plan.Current {
		if at.Unmanaged {
			stays[lookup.Arrival{Resource: at.Resource, Node: at.Node}] = true
		}
	}
	for _, at := range p.Before.Plan.Current {
		if at.Unmanaged && !stays[lookup.Arrival{Resource: at.Resource, Node: at.Node}] {
			resources[state.BaseName(at.Resource)] = true
		}
	}
	for _, n := range p.Before.Plan.Nodes {
		if n.Maintenance && !slices.ContainsFunc(p.First.Plan.Nodes, func(is policy.NodeView) bool { return is.Name == n.Name && is.Maintenance }) {
			nodes[n.Name] = true
		}
	}
	if len(resources)+len(nodes) == 0 {
		return nil
	}
	return func(resource, node string) bool { return resources[state.BaseName(resource)] || nodes[node] }
}

// WithoutMaintenance previews the same change as if no setting left the cluster, a node or a resource alone.
// It is nil if none does.
func (p *Preview) WithoutMaintenance() *Preview {
	to := withoutMaintenance(p.To, p.Now)
	if to == p.To {
		return nil
	}
	from := withoutMaintenance(p.From, p.Now)
	before, err := p.Decide(from)
	if err != nil {
		return nil
	}
	later, err := p.Compare(from, before, to)
	if err != nil {
		return nil
	}
	later.Running = before.Plan.Placement
	return later
}

// withoutMaintenance is a state without the settings that leave the cluster, nodes and resources alone. It is st if there are none.
func withoutMaintenance(st *state.State, now time.Time) *state.State {
	var ends []state.Command
	no, asConfigured := false, ""
	if st.Settings.Cluster.Maintenance {
		ends = append(ends, state.Command{SetCluster: &state.SetCluster{Maintenance: &no}})
	}
	for name, set := range st.Settings.Nodes {
		if set.Maintenance {
			ends = append(ends, state.Command{SetNode: &state.SetNode{Node: name, Maintenance: &no}})
		}
	}
	for name, set := range st.Settings.Resources {
		if set.Maintenance != "" || set.Managed != "" {
			ends = append(ends, state.Command{SetResource: &state.SetResource{Resource: name, Maintenance: &asConfigured, Managed: &asConfigured}})
		}
	}
	for _, end := range ends {
		st = lookup.Supposing(st, end, now)
	}
	return st
}
