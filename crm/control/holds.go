package control

import (
	"maps"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/trait"
	"github.com/holdfast-ha/holdfast/policy"
)

// Clone notifications carry lists of active instances and planned actions. While an
// operation is in flight these lists are wrong: an instance being demoted still counts as
// promoted, so its demotion would be announced again. Nor is a promotion ordered after
// starts that are already in flight. So after a course is abandoned, a new decision that
// notifies, promotes or demotes waits until the old operations and their notifications are
// done.

// draining returns the sets that must wait for an abandoned course to finish.
func (c *Controller) draining(p *progress, fresh *course) map[string]bool {
	out, dependent := map[string]bool{}, map[string]bool{}
	for _, a := range fresh.plan.Actions {
		if depends(a) {
			dependent[c.setOf(a)] = true
		}
	}
	for _, op := range c.state.Pending {
		if set := c.setOf(op.Action); dependent[set] && op.Action.Task != policy.TaskMonitor && op.Action.Task != policy.TaskCancel {
			out[set] = true
		}
	}
	for _, a := range p.owed {
		out[c.setOf(a)] = true
	}
	maps.DeleteFunc(out, func(set string, _ bool) bool { return p.follows[set] != nil })
	return out
}

// depends reports whether an action depends on the state of all instances of its clone.
func depends(a policy.Action) bool {
	return a.Kind == policy.ResourceAction && (a.Task == policy.TaskNotify || a.Task == policy.TaskPromote || a.Task == policy.TaskDemote)
}

// hold removes actions from d.Ready that must wait. In a draining set that is everything
// except owed notifications. A stop also waits while its resource is being probed: finding
// it on another node too would change the decision, and it could not start before the
// probes end anyway. So does a start, for a probe that the plan did not order.
//
// Invariant: no instance is promoted while its clone is being probed. The engine orders only starts after
// probes, and a node that has just joined may have a promoted instance.
func (c *Controller) hold(d *decide.Decision, draining map[string]bool) {
	sought, unsure := map[string]bool{}, map[string]bool{}
	for _, a := range d.Ready {
		if decide.IsProbe(a) {
			unsure[state.BaseName(a.Resource)] = true
		}
	}
	for _, op := range c.state.Pending {
		if op.Action.Task == policy.TaskMonitor && op.Action.IntervalMS == 0 {
			sought[op.Action.Resource], unsure[state.BaseName(op.Action.Resource)] = true, true
		}
	}
	untested := c.untested(d)
	d.Ready = slices.DeleteFunc(d.Ready, func(a policy.Action) bool {
		return a.Task == policy.TaskStop && untested[c.setOf(a)] ||
			len(draining) > 0 && draining[c.setOf(a)] && !strings.HasPrefix(a.ID, owedPrefix) ||
			a.Task == policy.TaskPromote && unsure[state.BaseName(a.Resource)] ||
			(a.Task == policy.TaskStop || a.Task == policy.TaskStart) && sought[a.Resource] && !strings.Contains(a.Resource, ":")
	})
}

// untested returns the sets with an address or virtual server that is to start on a node whose probe of it
// is due or under way. That probe may find the node without its link or its forwarding, so nothing stops
// for the move until it has answered.
func (c *Controller) untested(d *decide.Decision) map[string]bool {
	if !slices.ContainsFunc(d.Ready, func(a policy.Action) bool { return a.Task == policy.TaskStop }) {
		return nil
	}
	type place struct{ resource, node string }
	probed := map[place]bool{}
	note := func(a policy.Action, node string) {
		if a.Task == policy.TaskMonitor && a.IntervalMS == 0 && trait.ProbeChecksNode.Has(a.Class, a.Type) {
			probed[place{a.Resource, node}] = true
		}
	}
	for _, a := range d.Ready {
		note(a, a.Node)
	}
	for _, op := range c.state.Pending {
		note(ordered(op), op.Node)
	}
	if len(probed) == 0 {
		return nil
	}
	sets, runsOn := map[string]bool{}, c.state.WhereRuns()
	for _, a := range d.Plan.Actions {
		if a.Task == policy.TaskStart && probed[place{a.Resource, a.Node}] &&
			slices.ContainsFunc(runsOn[state.BaseName(a.Resource)], func(node string) bool { return node != a.Node }) {
			sets[c.setOf(a)] = true
		}
	}
	return sets
}
