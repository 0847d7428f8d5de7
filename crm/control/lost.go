package control

import (
	"fmt"
	"time"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
)

// markLost proposes Lost for each member that the failure detector reports as gone.
func (t *turn) markLost() {
	c := t.c
	if c.members == nil {
		return // no report from the detector yet
	}
	for _, name := range mapkeys.Sorted(c.state.Nodes) {
		n := c.state.Nodes[name]
		if n.Phase != state.PhaseMember || name == c.cfg.Self {
			continue
		}
		why := t.gone(n)
		if why == "" {
			continue
		}
		lost := &state.Lost{Node: name, Boot: n.Boot, Seen: c.state.Index, Why: why}
		if t.propose(fmt.Sprintf("lost %s %d", name, n.Boot), state.Command{Lost: lost}) {
			t.note("node %s (boot %d) is lost: %s", name, n.Boot, why)
		}
	}
}

// gone says why a member counts as lost, or "".
//
// The detector and the log do not move in step, so what the detector says is
// weighed against how long the log has said otherwise. And every member that
// does not follow orders is lost sooner or later: one that the membership does
// not know any more, and one whose machine has booted again and does not join.
func (t *turn) gone(n *state.Node) string {
	c := t.c
	p, known := c.members[n.Name]
	mismatch := !known || p.Boot != 0 && p.Boot != n.Boot
	if !mismatch {
		delete(c.since, mismatchKey(n))
	}
	switch {
	case !known:
		return t.afterwards(mismatchKey(n), c.cfg.StaleLimit, "it was removed from the membership while it was active")
	case p.Boot > n.Boot && p.Lost:
		return "it rebooted and stopped responding before it joined"
	case p.Boot > n.Boot:
		return t.afterwards(mismatchKey(n), c.cfg.JoinLimit, "it has rebooted but has not joined")
	case !p.Lost:
		return ""
	case p.Stalled:
		return "it sends heartbeats, but does not replicate the cluster log"
	case mismatch:
		return t.afterwards(mismatchKey(n), c.cfg.StaleLimit, "silent on all links since its last boot")
	}
	if _, seen := c.since[upKey(n)]; seen && p.Answers {
		return "its machine answers, but its daemon is silent"
	} else if seen {
		return "silent on all links"
	}
	// It may have returned a moment ago, and the detector be about to notice.
	return t.afterwards(joinKey(n), c.cfg.StaleLimit, "silent on all links")
}

// unconfirmed reports whether a member has booted since it joined, or was never heard here. After a power loss of
// all nodes, the log still lists what ran there until the node joins or is lost.
//
// Invariant: nothing starts that relies on those outdated entries. The wait is bounded, since only others may hear the member.
func (t *turn) unconfirmed(n *state.Node) bool {
	p, known := t.c.members[n.Name]
	if n.Phase != state.PhaseMember || !known || p.Boot != 0 && p.Boot <= n.Boot {
		delete(t.c.since, unconfirmedKey(n))
		return false
	}
	return t.afterwards(unconfirmedKey(n), t.c.cfg.JoinLimit, "long enough") == ""
}

// afterwards returns why once a condition has lasted for the limit, and "" until then.
func (t *turn) afterwards(key sinceKey, limit time.Duration, why string) string {
	if due := t.c.since.begun(key, t.now).Add(limit); t.now.Before(due) {
		t.wake(due)
		return ""
	}
	return why
}

// expireOperations gives up on answers that are overdue. A later daemon that is heard gets time to read its
// log and join, which voids the order. Otherwise a slow restart would count as a failed stop, and cost a fencing.
func (t *turn) expireOperations() {
	for _, id := range mapkeys.Sorted(t.c.state.Pending) {
		op := t.c.state.Pending[id]
		limit := time.Duration(op.Deadline-op.At) * time.Millisecond
		if p := t.c.members[op.Node]; p.Up && p.Incarnation > op.Incarnation {
			limit += t.c.cfg.JoinLimit
		}
		deadline := t.c.since.begun(batchKey(op.Index), t.now).Add(limit)
		if t.now.Before(deadline) {
			t.wake(deadline)
			continue
		}
		if t.propose("expire "+id, state.Command{Expire: &state.Expire{Op: id}}) {
			t.note("operation %s on %s did not return a result in time", op.Key, op.Node)
		}
	}
}
