package control

import (
	"slices"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// RuleUntried is the rule of the reason that says why a failing resource does not move what it runs with.
const RuleUntried = "untried"

// tellUntried adds that reason to blocked starts.
func tellUntried(plan *policy.Plan, s *state.State) {
	if len(plan.Blocked) == 0 {
		return
	}
	onTrial := s.OnTrial()
	for i := range plan.Blocked {
		if b := &plan.Blocked[i]; b.Task == policy.TaskStart && onTrial[state.BaseName(b.Resource)] {
			b.Reasons = append(slices.Clip(b.Reasons), policy.Reason{
				Rule: RuleUntried, Object: b.Resource,
				Text: "it has not run for a minute since it was added or changed, so it does not move what it runs with ('crm resource move' does)",
			})
		}
	}
}
