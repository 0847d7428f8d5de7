package control

import (
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// Foresee returns the successive decisions for a state, at least one. Actions that wait for
// a removed resource to stop appear only in a later decision, so it assumes that all
// actions succeed and decides again while removed resources keep stopping.
func Foresee(s *state.State, now time.Time, dc string, quorum bool, needed ...string) ([]*Decision, error) {
	var out []*Decision
	for {
		d, err := DecideNeeding(s, now, dc, quorum, needed...)
		if err != nil {
			return nil, err
		}
		out = append(out, d)
		if len(s.Removed) == 0 {
			return out, nil
		}
		left := len(s.Removed)
		if s = state.Accomplished(s, d.possible()); len(s.Removed) == left {
			return out, nil
		}
	}
}

// possible are the actions that are not held back, nor wait for one that is.
func (d *Decision) possible() []policy.Action {
	held, stuck := map[string]bool{}, map[string]bool{}
	for _, b := range d.Gated {
		held[b.Task+" "+b.Resource+" "+b.Node] = true
	}
	return slices.DeleteFunc(slices.Clone(d.Plan.Actions), func(a policy.Action) bool {
		stuck[a.ID] = held[a.Task+" "+a.Resource+" "+a.Node] || slices.ContainsFunc(a.After, func(id string) bool { return stuck[id] })
		return stuck[a.ID]
	})
}
