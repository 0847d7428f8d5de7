package preview

import (
	"slices"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/state"
)

// Elsewhere finds where a resource would go if it could not stay.
func (w World) Elsewhere(st *state.State, name string, from []string) (string, error) {
	next := st
	for _, node := range from {
		next = w.With(next, Ban(name, node))
	}
	d, err := w.Decide(next)
	if err != nil {
		return "", err
	}
	for _, node := range lookup.Homes(st, d.Plan.Placement, name) {
		if !slices.Contains(from, node) {
			return node, nil
		}
	}
	parts := state.Descendants(state.FindResource(st.Config.Policy, name))
	for _, held := range d.Gated {
		if parts[state.BaseName(held.Resource)] {
			return "", apitypes.Errorf(apitypes.NotApplicable, "there is no other node for %s: %s", name, held.Reasons[0].Text)
		}
	}
	return "", apitypes.Errorf(apitypes.NotApplicable, "there is no other node for %s: see 'crm explain %s NODE'", name, name)
}
