package grant

import (
	"maps"
	"slices"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/secretive"
	"github.com/holdfast-ha/holdfast/policy"
)

// Outline is a state for who may only look. Nothing marks every password, so it has no value of
// any parameter, and no digest that a guess could be tried against. Fields are copied by name:
// a new one stays out.
func Outline(st *state.State) *state.State {
	out := state.New()
	out.Index, out.Term, out.Clock = st.Index, st.Term, st.Clock
	out.Settings, out.Attributes, out.Needs, out.Untried = st.Settings, st.Attributes, st.Needs, st.Untried
	out.Fencing, out.FenceLog, out.Tickets = st.Fencing, st.FenceLog, st.Tickets
	c := *st.Config.Policy
	c.Resources, c.Templates = withoutValues(c.Resources), withoutValues(c.Templates)
	out.Config = state.Config{Version: st.Config.Version, Policy: &c, Cluster: st.Config.Cluster, Author: st.Config.Author, At: st.Config.At}
	for _, r := range st.Removed {
		r.Resources = withoutValues(r.Resources)
		out.Removed = append(out.Removed, r)
	}
	for id, op := range st.Pending {
		own := *op
		own.Action = bareAction(own.Action)
		out.Pending[id] = &own
	}
	for name, n := range st.Nodes {
		own := *n
		own.History = map[string]*state.ResourceHistory{}
		for resource, h := range n.History {
			own.History[resource] = bareHistory(*h)
		}
		out.Nodes[name] = &own
	}
	return out
}

func bareAction(a policy.Action) policy.Action {
	a.Params, a.Meta, a.Digest = nil, nil, ""
	return a
}

func bareHistory(h state.ResourceHistory) *state.ResourceHistory {
	h.Last, h.Notifications, h.Records = nil, nil, maps.Clone(h.Records)
	for id, r := range h.Records {
		r.Digest, r.RestartDigest, r.SecureDigest = "", "", ""
		h.Records[id] = r
	}
	return &h
}

func withoutValues(list []policy.Resource) []policy.Resource {
	list = slices.Clone(list)
	for i := range list {
		r := &list[i]
		r.Params, r.Children = hiddenSets(r.Params), withoutValues(r.Children)
		r.Operations.List = slices.Clone(r.Operations.List)
		for j := range r.Operations.List {
			op := &r.Operations.List[j]
			op.Params = hiddenSets(op.Params) // health checks are among them
		}
	}
	return list
}

func hiddenSets(sets []policy.NVSet) []policy.NVSet {
	sets = slices.Clone(sets)
	for i := range sets {
		sets[i].Pairs = slices.Clone(sets[i].Pairs)
		for j := range sets[i].Pairs {
			sets[i].Pairs[j].Value = secretive.Hidden
		}
	}
	return sets
}
