package rules

import (
	"fmt"
	"slices"

	"github.com/holdfast-ha/holdfast/crm/internal/change/guard"
	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/health"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/trait"
	"github.com/holdfast-ha/holdfast/policy"
)

// Outside of a group, a resource that is left alone does not hold up the stop of what it is ordered after. People
// use that to restart a database under its application. But the stop of a file system ends the processes that use it.
//
// Invariant: a plan tells of each such stop, and that of a file system on the same node needs -F.

// UnmountsUnmanaged finds a stop that ends an unmanaged resource, or whose start has to wait for one.
var UnmountsUnmanaged = guard.Rule{
	Code: "harms-unmanaged", Level: finding.NeedsForce, Refuses: guard.Evict | guard.Move | guard.Apply | guard.Leave | guard.Restart | guard.Stop | guard.Ticket,
	Meaning: "The change causes an outage that involves an unmanaged resource. If the change unmounts a file system that the unmanaged resource uses, the resource's processes are killed and not restarted. If the change stops a resource that depends on the unmanaged resource, the dependent resource cannot start again until the unmanaged resource has started.",
	Remedy:  "Let the cluster manage that resource first.",
	Judge: func(c *guard.Case) {
		if !slices.ContainsFunc(c.Running, runsAlone) {
			return
		}
		for _, u := range guard.Shared(c, undercuts) {
			if u.kills() {
				c.Report(state.BaseName(u.skipped.Resource), u.stop.Node, "%s", u)
				return
			}
		}
		downMeanwhile(c)
	},
}

// StopsUnderUnmanaged tells of each stop under an unmanaged resource.
var StopsUnderUnmanaged = guard.Rule{
	Code: "stops-under-unmanaged", Level: finding.Warn, Lists: guard.Doubts,
	Meaning: "The change stops a dependency of an unmanaged resource. The unmanaged resource is neither stopped nor restarted.",
	Remedy:  "Restart the unmanaged resource manually if necessary.",
	Judge: func(c *guard.Case) {
		for _, u := range guard.Shared(c, undercuts) {
			c.Report(state.BaseName(u.skipped.Resource), u.stop.Node, "%s", u)
		}
	},
}

// undercut is the stop of something that an unmanaged resource needs.
type undercut struct {
	stop, skipped policy.Action
}

// kills reports whether the stop ends the processes of the other resource.
func (u undercut) kills() bool {
	a := u.stop
	return a.Node == u.skipped.Node && trait.Mount.Has(a.Class, a.Type)
}

func (u undercut) String() string {
	text := fmt.Sprintf("%s stops on %s, but the dependent resource %s is unmanaged or in maintenance", state.BaseName(u.stop.Resource), u.stop.Node, state.BaseName(u.skipped.Resource))
	if u.kills() {
		return text + ": the unmount kills its processes, and they are not restarted"
	}
	return text + ": it is neither stopped nor restarted"
}

// undercuts finds them among the actions that a change adds to a decision. That is made once more with
// everything managed, which shows the stops that would come first.
func undercuts(c *guard.Case) (out []undercut) {
	d, actions := c.First, c.Actions
	alone, stops := map[lookup.Arrival]bool{}, map[string]bool{}
	for _, p := range d.Plan.Current {
		if runsAlone(p) {
			alone[lookup.Arrival{Resource: p.Resource, Node: p.Node}] = true
		}
	}
	for _, a := range actions {
		if a.Task == policy.TaskStop {
			stops[a.ID] = true
		}
	}
	if len(alone) == 0 || len(stops) == 0 {
		return nil
	}
	managed, err := policy.Decide(health.InCharge(d.Input))
	if err != nil {
		return nil
	}
	skipped := map[string]policy.Action{} // by action: a stop that will not happen, and that it is or would wait for
	for _, a := range lookup.RealActions(managed) {
		if a.Task == policy.TaskStop && alone[lookup.Arrival{Resource: a.Resource, Node: a.Node}] {
			skipped[a.ID] = a
			continue
		}
		for _, id := range a.After {
			if first, ok := skipped[id]; ok && skipped[a.ID].Node != a.Node {
				skipped[a.ID] = first
			}
		}
		if first, ok := skipped[a.ID]; ok && stops[a.ID] && state.BaseName(first.Resource) != state.BaseName(a.Resource) {
			out = append(out, undercut{a, first})
		}
	}
	return out
}

func runsAlone(p policy.Placement) bool { return p.Unmanaged && lookup.Active(p) && !p.Failed }

// downMeanwhile tells of a resource that a change stops, and that starts again only when a related one is managed again.
func downMeanwhile(c *guard.Case) {
	st, d, actions := c.To, c.First, c.Actions
	down, placed := map[string]bool{}, lookup.ByResource(c.After.Plan.Placement)
	for _, a := range actions {
		if a.Task == policy.TaskStop && len(placed[state.BaseName(a.Resource)]) == 0 {
			down[a.Resource] = true
		}
	}
	if len(down) == 0 {
		return
	}
	for _, a := range health.Owed(st, d) {
		name := state.BaseName(a.Resource)
		if a.Task != policy.TaskStart || !down[a.Resource] || len(placed[name]) > 0 {
			continue
		}
		related := decide.Related(st, name)
		for _, p := range d.Plan.Current {
			if other := state.BaseName(p.Resource); runsAlone(p) && related[other] {
				c.Report(name, "", "%s would stop, and not start again while %s is unmanaged or in maintenance", name, other)
				return
			}
		}
	}
}
