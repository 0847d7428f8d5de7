package decide

import (
	"slices"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// RuleRemoved is the rule of a reason that a resource stops because it was removed from
// the configuration.
const RuleRemoved = "removed"

// TellRemoved rewrites reasons about removed resources to say that they were removed. The
// engine sees them only as target-role = Stopped.
func TellRemoved(reasons []policy.Reason, removed []state.Remains) {
	gone(state.GoneIn(removed)).tell(reasons)
}

// gone are the names of removed primitives.
type gone map[string]bool

func (g gone) tell(reasons []policy.Reason) {
	for i := range reasons {
		x := &reasons[i]
		if name := state.BaseName(x.Object); x.Rule == "target-role" && g[name] {
			x.Rule, x.Text, x.Pos = RuleRemoved, name+" was removed from the configuration", policy.Pos{}
		}
	}
}

// tellRemoved does the same for a whole plan. It also drops blocked starts that only wait
// for a removed resource to stop.
func tellRemoved(plan *policy.Plan, c *policy.Config, removed []state.Remains) {
	if len(removed) == 0 {
		return
	}
	g := gone(state.GoneIn(removed))
	for i := range plan.Actions {
		g.tell(plan.Actions[i].Reasons)
	}
	for i := range plan.Blocked {
		g.tell(plan.Blocked[i].Reasons)
	}
	for _, r := range removed {
		if slices.ContainsFunc(plan.Blocked, func(b policy.Blocked) bool { return slices.Contains(r.Gone, state.BaseName(b.Resource)) }) {
			continue // its stop is blocked, so an operator must see what waits for it
		}
		beside := map[string]bool{}
		for name := range r.Beside() {
			for part := range state.Descendants(state.FindResource(c, name)) {
				beside[part] = true
			}
		}
		plan.Blocked = slices.DeleteFunc(plan.Blocked, func(b policy.Blocked) bool { return Begins(b.Task) && beside[state.BaseName(b.Resource)] })
	}
}
