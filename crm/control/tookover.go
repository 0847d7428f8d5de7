package control

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// The instances of a clone with notify = true learn of a lost node's demotion and stop from the plan that
// fences it. A takeover has no such plan: the first decision comes when the node is off and forgotten.
// So the node that has taken over makes that plan afterwards, and owes its notifications.

// takeoverNews is how long after a takeover they are still sent. A restarted daemon sees old takeovers again.
const takeoverNews = 10 * time.Second

// takenOver is a member as it was before this node took over from it, if a change of the state tells of that.
func (c *Controller) takenOver(was, is *state.State) *state.Node {
	for _, f := range slices.Backward(is.FenceLog) {
		if f.Index <= was.Index {
			break
		}
		if n := was.Nodes[f.Target]; f.OK && f.Executor == c.cfg.Self && n != nil && n.Phase == state.PhaseMember {
			return n
		}
	}
	return nil
}

// owedForTakeover returns those notifications, in their order, once.
//
// Invariant: they tell only of the fenced node, and only while it is off.
func (c *Controller) owedForTakeover(d *decide.Decision) []policy.Action {
	if c.tookOver == nil {
		return nil
	}
	lost := *c.tookOver
	c.tookOver, lost.Phase = nil, state.PhaseLost
	planned := c.progress != nil && c.progress.fences[lost.Name]
	if n := c.state.Nodes[lost.Name]; planned || n == nil || !n.Fenced || n.Joined != lost.Joined || d.At.Sub(time.UnixMilli(n.Since)) > takeoverNews {
		return nil
	}
	before := *c.state
	before.Nodes = maps.Clone(before.Nodes)
	before.Nodes[lost.Name] = &lost
	plan, err := policy.Decide(before.Input(d.Input.Now, c.cfg.Self, true))
	if err != nil {
		return nil // the decision itself has succeeded, and the recovery must not wait
	}
	var out []policy.Action
	earlier := map[string][]string{} // by set
	for _, a := range plan.Actions { // predecessors come first
		_, task, _ := strings.Cut(a.Detail, "-")
		if a.Kind != policy.ResourceAction || a.Task != policy.TaskNotify || decide.Undoes[task] == "" ||
			strings.TrimSpace(a.Meta["notify_"+task+"_uname"]) != lost.Name || !c.canBeTold(a) {
			continue
		}
		set := c.setOf(a)
		a.ID, a.After = owedPrefix+a.ID, slices.Clip(earlier[set])
		earlier[set], out = append(earlier[set], a.ID), append(out, a)
	}
	return out
}
