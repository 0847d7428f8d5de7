package api

import (
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/control"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/health"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// Outside of a group, a resource that is left alone does not hold up the stop of what it is ordered after. People
// use that to restart a database under its application. But the stop of a file system ends the processes that use it.
//
// Invariant: a plan tells of each such stop, and that of a file system on the same node needs -F.

// undercut is the stop of what a resource needs that runs on.
type undercut struct {
	stop, skipped policy.Action
}

// kills reports whether the stop ends the processes of the other resource.
func (u undercut) kills() bool {
	a := u.stop
	return a.Node == u.skipped.Node && (a.Class == agents.BuiltIn && a.Type == "filesystem" || a.Class == "ocf" && a.Type == "Filesystem")
}

func (u undercut) String() string {
	text := fmt.Sprintf("%s stops on %s, and %s, which needs it, is unmanaged or in maintenance", state.BaseName(u.stop.Resource), u.stop.Node, state.BaseName(u.skipped.Resource))
	if u.kills() {
		return text + ": the unmount ends its processes, and nothing starts them again"
	}
	return text + ": it is neither stopped nor restarted"
}

// undercuts finds them among the actions that a change adds to a decision. That is made once more with
// everything managed, which shows the stops that would come first.
func undercuts(d *control.Decision, actions []policy.Action) (out []undercut) {
	alone, stops := map[arrival]bool{}, map[string]bool{}
	for _, p := range d.Plan.Current {
		if runsAlone(p) {
			alone[arrival{p.Resource, p.Node}] = true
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
		if a.Task == policy.TaskStop && alone[arrival{a.Resource, a.Node}] {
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

// besideUnmanaged tells of a file system that a change would unmount under such a resource, or of a stop whose
// start has to wait for one. Otherwise it is "".
func (s *Server) besideUnmanaged(to *state.State, now time.Time) string {
	before, err := s.backend.Decision(now)
	if err != nil || !slices.ContainsFunc(before.Plan.Current, runsAlone) {
		return ""
	}
	after, err := s.decide(to, now)
	if err != nil {
		return ""
	}
	actions := newActions(before, []*control.Decision{after}, nil)
	for _, u := range undercuts(after, actions) {
		if u.kills() {
			return u.String()
		}
	}
	return downMeanwhile(to, after, actions)
}

// downMeanwhile tells of a resource that some actions stop, and that starts again only when a related one is managed again.
func downMeanwhile(st *state.State, d *control.Decision, actions []policy.Action) string {
	down, placed := map[string]bool{}, lookup.ByResource(d.Plan.Placement)
	for _, a := range actions {
		if a.Task == policy.TaskStop && len(placed[state.BaseName(a.Resource)]) == 0 {
			down[a.Resource] = true
		}
	}
	if len(down) == 0 {
		return ""
	}
	if steps, err := control.Foresee(st, d.At, "", true); err == nil { // what only waits for a removal
		placed = lookup.ByResource(steps[len(steps)-1].Plan.Placement)
	}
	for _, a := range health.Owed(st, d) {
		name := state.BaseName(a.Resource)
		if a.Task != policy.TaskStart || !down[a.Resource] || len(placed[name]) > 0 {
			continue
		}
		related := control.Related(st, name)
		for _, p := range d.Plan.Current {
			if other := state.BaseName(p.Resource); runsAlone(p) && related[other] {
				return fmt.Sprintf("%s would stop, and not start again while %s is unmanaged or in maintenance", name, other)
			}
		}
	}
	return ""
}
