package decide

import (
	"fmt"
	"slices"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// RuleUntried is the rule of the reason that says why a failing resource does not move what it runs with.
const RuleUntried = "untried"

// displacing returns where a plan starts a resource that fails in its trial, and stops another one because
// the two are kept apart.
func displacing(s *state.State, c *policy.Config, plan *policy.Plan) (out []Unfit) {
	failing := s.FailingApart()
	if len(failing) == 0 {
		return nil
	}
	tops, planned := TopsOf(c), map[string]map[TopOn]bool{policy.TaskStart: {}, policy.TaskStop: {}}
	for x := range changesOf(plan) {
		if top := tops[x.primitive]; top != nil && planned[x.task] != nil {
			planned[x.task][TopOn{top, x.node}] = true
		}
	}
	for _, tie := range state.Ties(c) {
		if !tie.Apart || !failing[tie.Resource] {
			continue
		}
		for _, node := range mapkeys.Sorted(s.Nodes) {
			if planned[policy.TaskStart][TopOn{tops[tie.Resource], node}] && planned[policy.TaskStop][TopOn{tops[tie.With], node}] {
				text := fmt.Sprintf("the new or changed resource failed within its first minute, so it may not run on %s in place of %s", node, tie.With)
				out = append(out, Unfit{node, tie.Resource, Displaces, text})
			}
		}
	}
	return out
}

// tellUntried tells of blocked starts that their resource is on trial.
func tellUntried(plan *policy.Plan, s *state.State) {
	if len(plan.Blocked) == 0 {
		return
	}
	onTrial := s.OnTrial()
	for i := range plan.Blocked {
		if b := &plan.Blocked[i]; b.Task == policy.TaskStart && onTrial[state.BaseName(b.Resource)] {
			b.Reasons = append(slices.Clip(b.Reasons), policy.Reason{
				Rule: RuleUntried, Object: b.Resource,
				Text: "colocated resources are not moved for a new or changed resource until it has run for a full minute; use 'crm resource move'",
			})
		}
	}
}
