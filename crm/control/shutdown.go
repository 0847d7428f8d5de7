package control

import (
	"slices"

	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// finishShutdown lets all members go at once when nothing is left to do in a cluster that stops.
//
// Invariant: nobody goes before that, since a stop that fails needs another member to fence its node.
func (t *turn) finishShutdown(d *decide.Decision, moved *search) {
	s := t.c.state
	work := func(a policy.Action) bool { return a.Kind == policy.ResourceAction || a.Kind == policy.FenceAction }
	if len(s.Pending)+len(s.Fencing) > 0 || slices.ContainsFunc(d.Plan.Actions, work) {
		return
	}
	var all []state.Left
	for _, name := range mapkeys.Sorted(s.Nodes) {
		n := s.Nodes[name]
		if n.Phase != state.PhaseMember {
			continue
		}
		if s.Shutdown.Ready[name] != n.Incarnation || len(s.Jobs.On(name)) > 0 || moved.nodes[name] {
			return
		}
		all = append(all, *t.leftOf(d, n))
	}
	if len(all) > 0 && t.propose("shutdown", state.Command{SetShutdown: &state.SetShutdown{Left: all}}) {
		t.note("nothing is left to stop: all nodes may leave")
	}
}
