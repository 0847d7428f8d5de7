package control

import (
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// Instances of a clone with notify = true rely on post-notifications even if the plan is
// interrupted: a database that got pre-promote waits for post-promote. So these
// notifications outlive their course, and the rest of the set waits for them.

// owedPrefix marks their ids: the new course may have notifications of the same name.
const owedPrefix = "owed "

// owes returns the post-notifications still due for the sets that abandon a course: those
// about operations that are done or in flight.
func (c *Controller) owes(co *course, givenUp func(set string) bool) []policy.Action {
	flying := decide.InFlightKeys(c.state)
	var index map[string]int // made when there is something to tell
	var out []policy.Action
	for _, a := range co.plan.Actions {
		if a.Task != policy.TaskNotify || a.Kind != policy.ResourceAction || !strings.HasPrefix(a.Detail, "post") || co.done[a.ID] || !givenUp(c.setOf(a)) {
			continue
		}
		if index == nil {
			index = make(map[string]int, len(co.plan.Actions))
			for i := range co.plan.Actions {
				index[co.plan.Actions[i].ID] = i
			}
		}
		first, told := co.before(index, a, flying)
		if !told || !c.canBeTold(a) {
			continue
		}
		if flying[a.ID] {
			continue // already in flight
		}
		a.ID, a.After = owedPrefix+a.ID, first
		out = append(out, a)
	}
	return out
}

// before are the operations in flight that an action has to wait for. told is false if it
// also waits for something that was never begun.
func (co *course) before(index map[string]int, a policy.Action, flying map[string]bool) (first []string, told bool) {
	seen := map[string]bool{}
	var walk func(a policy.Action) bool
	walk = func(a policy.Action) bool {
		for _, id := range a.After {
			i, known := index[id]
			if !known || seen[id] || co.done[id] {
				continue
			}
			seen[id] = true
			switch p := co.plan.Actions[i]; {
			case p.Kind == policy.PseudoAction:
				if !walk(p) {
					return false
				}
			case flying[id]:
				first = append(first, id)
			default:
				return false
			}
		}
		return true
	}
	return first, walk(a)
}

// canBeTold says whether the instance that is to be told still runs on a member, or is about
// to.
func (c *Controller) canBeTold(a policy.Action) bool {
	n := c.state.Nodes[a.Node]
	if n == nil || n.Phase != state.PhaseMember {
		return false
	}
	for _, op := range c.state.Pending {
		if op.Node == a.Node && op.Action.HistoryID == decide.HistoryName(a) && op.Action.Task == policy.TaskStart {
			return true
		}
	}
	h := n.History[decide.HistoryName(a)]
	if h == nil {
		return false
	}
	last, _ := h.LastRecord(decide.HistoryName(a))
	return last.Operation != policy.TaskStop || last.Status != policy.OpDone || last.RC != 0
}

// owing are the notifications that each set has to wait for.
func (c *Controller) owing(p *progress) map[string][]string {
	out := map[string][]string{}
	for _, a := range p.owed {
		if set := c.setOf(a); !slices.Contains(out[set], a.ID) {
			out[set] = append(out[set], a.ID)
		}
	}
	return out
}
