package control

import (
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// unfence orders members to unfence themselves. Only the controller does so, and only while
// no resource that needs unfencing runs or changes on the node; see state.Unfence for why.
func (t *turn) unfence(d *decide.Decision) {
	for i := range d.Ready {
		a := &d.Ready[i]
		if a.Kind == policy.FenceAction && a.Task == policy.TaskOn && !t.stopsForNewDevice(d, a.Node) {
			t.unfenceOne(*a)
		}
	}
}

// stopsForNewDevice reports whether another member is still stopping its resources in order to register with a new device.
// The first node that registers reserves the disk, which would fail the last writes of those resources.
func (t *turn) stopsForNewDevice(d *decide.Decision, except string) bool {
	s := t.c.state
	return slices.ContainsFunc(d.Plan.Actions, func(on policy.Action) bool {
		n := s.Nodes[on.Node]
		if on.Kind != policy.FenceAction || on.Task != policy.TaskOn || on.Node == except || n == nil || n.Phase != state.PhaseMember {
			return false
		}
		if n.Unfencing.Done == 0 && n.Unfencing.Attempt > 0 { // it has lost its access already
			return false
		}
		stops := func(a policy.Action) bool { return a.Node == on.Node && decide.Ends(a.Task) }
		for _, op := range s.Pending {
			if stops(op.Action) {
				return true
			}
		}
		return slices.ContainsFunc(d.Ready, stops)
	})
}

func (t *turn) unfenceOne(a policy.Action) {
	s := t.c.state
	n := s.Nodes[a.Node]
	if n == nil || n.Phase != state.PhaseMember || s.Fencing[a.Node] != nil || s.Unsettled(a.Node) {
		return
	}
	u := n.Unfencing
	if u.Incarnation == n.Incarnation {
		if u.Running {
			return // a new attempt is safe only after this one has reported, however long that takes
		}
		pause := min(max(time.Duration(u.Retry-u.Since)*time.Millisecond, 0), longestRetry)
		if retry := t.c.since.begun(unfenceKey(n), t.now).Add(pause); t.now.Before(retry) {
			t.wake(retry)
			return
		}
	}
	cmd := state.Command{Unfence: &state.Unfence{
		Node: a.Node, Boot: n.Boot, Incarnation: n.Incarnation, Attempt: u.Attempt + 1, Seen: s.Index,
	}}
	if cmd.TooNew(t.c.format) != nil {
		return // some member runs an older version: what needs it waits until that is upgraded
	}
	if t.propose(fmt.Sprintf("unfence %s %d %d", a.Node, n.Boot, u.Attempt+1), cmd) {
		t.note("node %s is unfencing itself, attempt %d: %s", a.Node, u.Attempt+1, reasons(a.Reasons))
	}
}

func unfenceKey(n *state.Node) sinceKey {
	return sinceKey{kind: "unfence", name: n.Name, at: n.Joined, attempt: n.Unfencing.Attempt, running: n.Unfencing.Running}
}
