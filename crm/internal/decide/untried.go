package decide

import (
	"fmt"
	"slices"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// RuleUntried is the rule of the reason that says why a failing resource does not move what it runs with.
const RuleUntried = "untried"

// displaceNothing decides again while a resource that fails in its trial is to start where another one
// would have to stop, because the two are kept apart.
func (d *Decision) displaceNothing(s *state.State, again func(*policy.Config) (*policy.Plan, error)) error {
	failing := s.FailingApart()
	if len(failing) == 0 {
		return nil
	}
	b, ties := &topLocations{tops: TopsOf(d.Input.Config)}, state.Ties(d.Input.Config)
	for range len(s.Nodes) {
		starts, stops := b.nodesOf(d.Plan, policy.TaskStart), b.nodesOf(d.Plan, policy.TaskStop)
		var bans []temporaryBan
		for _, tie := range ties {
			if !tie.Apart || !failing[tie.Resource] || b.tops[tie.Resource] == nil {
				continue
			}
			top := b.tops[tie.Resource]
			for _, node := range starts[top] {
				id := top.ID + "-untried-on-" + node
				if _, banned := d.bans[id]; banned || !slices.Contains(stops[b.tops[tie.With]], node) ||
					slices.ContainsFunc(bans, func(ban temporaryBan) bool { return ban.at.ID == id }) {
					continue
				}
				bans = append(bans, temporaryBan{policy.Location{ID: id, Resource: top.ID, Node: node}, policy.Reason{
					Rule: RuleUntried, Object: tie.Resource,
					Text: fmt.Sprintf("it has failed, and has not run for a minute since it was added or changed, so it does not take %s from %s", node, tie.With),
				}})
			}
		}
		if len(bans) == 0 {
			return nil
		}
		if _, err := d.tryBans(bans, again, func(*policy.Plan) bool { return true }); err != nil {
			return err
		}
	}
	return nil
}

// nodesOf are the nodes where a plan has a task for a part of each top-level resource.
func (b *topLocations) nodesOf(plan *policy.Plan, task string) map[*policy.Resource][]string {
	out := map[*policy.Resource][]string{}
	for _, a := range plan.Actions {
		if top := b.tops[state.BaseName(a.Resource)]; top != nil && a.Kind == policy.ResourceAction && a.Task == task {
			out[top] = append(out[top], a.Node)
		}
	}
	return out
}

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
