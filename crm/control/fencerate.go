package control

import (
	"maps"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/state"
)

// If much of a large cluster falls silent at once, the network is a more likely cause than the machines.
// Fencing them in batches lets most of them rejoin if the fault is short.
//
// Invariant: a queued node's fencing begins only if fewer than FenceRate.Nodes other automatic fencings began in
// the last FenceRate.Interval, under any leader. A queued node stays unclean, so its resources start nowhere else.

// gatherTime is how long the first batch waits for the other silent members to be declared lost. Otherwise it would
// consist of the nodes that were missed first, instead of those that block a recovery.
const gatherTime = time.Second

// fenceStarts records, by target, when this node proposed or first saw each recent automatic fencing.
// Followers keep it too, so that a new leader continues at the same rate.
type fenceStarts map[string]time.Time

// observe also reads the fence log, because a fencing may begin and end between two states.
func (f fenceStarts) observe(now time.Time, was, is *state.State) {
	note := func(target, id, requested string) {
		if known := was.Fencing[target]; requested == "" && (known == nil || known.ID != id) {
			f[target] = now
		}
	}
	for _, op := range is.Fencing {
		note(op.Target, op.ID, op.Requested)
	}
	for _, r := range slices.Backward(is.FenceLog) {
		if r.Index <= was.Index {
			break
		}
		note(r.Target, r.ID, r.Requested)
	}
}

// fenceQueue returns the nodes that are subject to the rate, most urgent first.
func (t *turn) fenceQueue(d *decide.Decision) []string {
	return decide.FenceQueue(t.c.state, d.Plan, func(node string) bool { return !t.c.members[node].Up })
}

// admitFencing reports whether the rate allows the fencing of a queued node now, and counts it if so.
func (t *turn) admitFencing(n *state.Node) bool {
	if t.awaitsOtherLosses(n) {
		return false
	}
	rate, starts := decide.FenceRateOf(t.c.state), t.c.fenceStarts
	maps.DeleteFunc(starts, func(_ string, at time.Time) bool { return t.now.Sub(at) >= rate.Interval })
	if _, proposed := starts[n.Name]; proposed || len(starts) < rate.Nodes {
		starts[n.Name] = t.now
		return true
	}
	for _, at := range starts {
		t.wake(at.Add(rate.Interval))
	}
	return false
}

// awaitsOtherLosses reports whether a node was just lost, and other silent members are about to follow.
func (t *turn) awaitsOtherLosses(n *state.Node) bool {
	for name, other := range t.c.state.Nodes {
		if other.Phase == state.PhaseMember && name != t.c.cfg.Self && !t.c.members[name].Up {
			return t.afterwards(lostKey(n), gatherTime, "over") == ""
		}
	}
	return false
}
