package control

import (
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// finishLeaving lets nodes go that are drained, and those on which nothing more can be done.
//
// Invariant: what a node leaves running counts as running there (see [holdKept]), so
// nothing is active twice because somebody did not want to wait.
func (t *turn) finishLeaving(d *decide.Decision, moved *search) {
	if t.c.state.Shutdown.UnderWay() {
		t.finishShutdown(d, moved)
		return
	}
	for _, name := range mapkeys.Sorted(t.c.state.Nodes) {
		n := t.c.state.Nodes[name]
		if n.Phase != state.PhaseMember || !n.Leaving || t.inFlightOn(name) > 0 || len(t.c.state.Jobs.On(name)) > 0 || hasProbes(d, name) || moved.nodes[name] || !drained(d, name) && !t.stuck(d, name) {
			continue
		}
		left := t.leftOf(d, n)
		if !t.propose(fmt.Sprintf("left %s %d", name, n.Boot), state.Command{Left: left}) {
			continue
		}
		if len(left.Kept) > 0 {
			t.note("node %s may leave, although it could not stop %s", name, strings.Join(d.Remaining(name), "; "))
		} else {
			t.note("node %s is drained and may leave", name)
		}
	}
}

// leftOf is the command that takes a node out as it is now.
func (t *turn) leftOf(d *decide.Decision, n *state.Node) *state.Left {
	kept := decide.KeptOn(d.Plan, t.c.state.InForce(), n.Name)
	return &state.Left{Node: n.Name, Boot: n.Boot, Seen: t.c.state.Index, Kept: kept, Recalls: len(kept) > 0}
}

// drained says whether the plan lets a node go.
func drained(d *decide.Decision, node string) bool {
	return slices.ContainsFunc(d.Ready, func(a policy.Action) bool {
		return a.Kind == policy.NodeAction && a.Task == policy.TaskShutdown && a.Node == node
	})
}

// hasProbes reports whether the plan still has probes for a node. An unprobed resource may be
// running there.
func hasProbes(d *decide.Decision, node string) bool {
	return slices.ContainsFunc(d.Plan.Actions, func(a policy.Action) bool {
		return a.Kind == policy.ResourceAction && a.Task == policy.TaskMonitor && a.IntervalMS == 0 && a.Node == node
	})
}

// stuck reports whether a leaving node cannot be drained without an operator, because a failure or an unmanaged
// resource blocks a stop there. It is not stuck while the plan has an action on the node or for a blocked
// resource's set, since that may unblock the stop.
func (t *turn) stuck(d *decide.Decision, node string) bool {
	if slices.ContainsFunc(d.Plan.Actions, func(a policy.Action) bool { return a.Kind != policy.PseudoAction && a.Node == node }) {
		return false
	}
	s := t.c.state
	waits := map[string]bool{}
	for _, b := range d.Plan.Blocked {
		if b.Node == node && !decide.Begins(b.Task) {
			waits[t.c.related.Of(s, b.Resource)] = true
		}
	}
	for _, p := range d.Plan.Current { // the engine lists no blocked stop of what is to run nowhere
		if p.Node == node && p.Role != policy.RoleStopped && !p.Unmanaged {
			waits[t.c.related.Of(s, p.Resource)] = true
		}
	}
	for _, a := range d.Ready {
		if a.Kind == policy.ResourceAction && waits[t.c.related.Of(s, a.Resource)] {
			return false
		}
	}
	for _, op := range s.Pending {
		if waits[t.c.related.Of(s, op.Action.Resource)] {
			return false
		}
	}
	return len(waits) > 0
}
