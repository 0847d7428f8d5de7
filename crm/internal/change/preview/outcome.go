package preview

import (
	"slices"

	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
)

// Outcome is the state when the cluster has done all that the change leads to, and its moves have ended.
func (p *Preview) Outcome() *state.State {
	st := p.With(p.carriedOut(p.To), p.reports...)
	for _, name := range mapkeys.Sorted(st.Settings.Moves) {
		if m := st.Settings.Moves[name]; !m.Holds { // a hold changes nothing where it is not needed
			st = p.With(st, state.Command{EndMove: &state.EndMove{Resource: name, At: m.At, Holds: true}})
		}
	}
	return st
}

// carriedOut is a state after the actions of the preview's decisions. Nothing starts before lost nodes are fenced.
func (p *Preview) carriedOut(st *state.State) *state.State {
	for _, name := range mapkeys.Sorted(st.Nodes) {
		if st.Nodes[name].Phase == state.PhaseLost {
			st = state.Fenced(st, name)
		}
	}
	for _, d := range p.steps {
		st = state.Accomplished(st, slices.DeleteFunc(slices.Clone(d.Plan.Actions), lookup.HeldIn(d)))
	}
	return st
}
