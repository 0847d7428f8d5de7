package decide

import (
	"slices"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// TellExposed replaces reasons that name a temporary ban by the reason for it, such as why the
// node is unfit or cannot be fenced.
func (d *Decision) TellExposed(reasons []policy.Reason) {
	for i, r := range reasons {
		if told, ok := d.bans[r.Object]; ok && (r.Rule == "location" || r.Rule == "promotion-location") {
			reasons[i] = told
		}
	}
}

// tellBans is TellExposed for the whole plan. A start also says which unfit nodes it avoids.
func (d *Decision) tellBans() {
	if len(d.bans) == 0 {
		return
	}
	avoided := map[string][]policy.Reason{}
	for _, b := range d.diverted {
		avoided[b.Resource] = append(avoided[b.Resource], b.reason())
	}
	for i := range d.Plan.Actions {
		a := &d.Plan.Actions[i]
		d.TellExposed(a.Reasons)
		for _, b := range d.evicted { // for a promoted role the engine names only the scores
			if Ends(a.Task) && a.Node == b.Node && state.Descendants(b.top)[state.BaseName(a.Resource)] && !slices.Contains(a.Reasons, b.reason()) {
				a.Reasons = slices.Concat([]policy.Reason{b.reason()}, a.Reasons)
			}
		}
		for _, why := range avoided[state.BaseName(a.Resource)] {
			if a.Task == policy.TaskStart && !slices.Contains(a.Reasons, why) {
				a.Reasons = append(slices.Clip(a.Reasons), why)
			}
		}
	}
	for i := range d.Plan.Blocked {
		d.TellExposed(d.Plan.Blocked[i].Reasons)
	}
}

// InputWithoutBans is the input without the temporary bans, which no operator could remove.
func (d *Decision) InputWithoutBans() policy.Input {
	in := d.Input
	if len(d.bans) > 0 {
		config := *in.Config
		config.Constraints = slices.DeleteFunc(slices.Clone(config.Constraints), func(c policy.Constraint) bool {
			return c.Location != nil && d.bans[c.Location.ID].Rule != ""
		})
		in.Config = &config
	}
	return in
}
