package api

import (
	"slices"

	"github.com/holdfast-ha/holdfast/crm/control"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// awaitFencing moves the actions that wait for a failed fencing to Blocked, and takes back the
// movements that rest on them.
func awaitFencing(p *apitypes.Plan, waiting map[string]policy.Blocked) {
	held := map[string]bool{}
	for _, b := range waiting {
		held[state.BaseName(b.Resource)] = held[state.BaseName(b.Resource)] || lookup.ChangesRole(b.Task)
	}
	p.Actions = slices.DeleteFunc(p.Actions, func(a policy.Action) bool {
		b, waits := waiting[a.ID]
		if waits && lookup.ChangesRole(a.Task) {
			p.Blocked = append(p.Blocked, b)
		}
		return waits
	})
	p.Moves = slices.DeleteFunc(p.Moves, func(m lookup.Movement) bool { return held[m.Resource] })
}

// unfenced is what a change wants and waits for a failed fencing.
func (f *follower) unfenced(s *state.State, d *control.Decision) []policy.Blocked {
	var out []policy.Blocked
	waiting := lookup.BehindFailedFencing(s, d)
	for _, id := range mapkeys.Sorted(waiting) {
		if name := state.BaseName(waiting[id].Resource); lookup.ChangesRole(waiting[id].Task) && (f.scope[name] || f.parts[name]) {
			out = append(out, waiting[id])
		}
	}
	return out
}
