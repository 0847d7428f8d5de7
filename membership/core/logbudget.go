package core

import (
	"slices"
	"time"
)

// Entries stay in memory until a snapshot covers them. They accumulate while a snapshot is being written, while the
// application is behind (its snapshot waits for the queued entries), and while a peer fetches a bulk file.
// A member whose log exceeds its budget for one of these reasons has the leader throttle the data lane.
// Commands are never throttled.

const (
	smallState     = 64 << 20  // bytes up to which snapshots at most double the disk writes
	snapshotShare  = 5         // a larger state is saved after this fraction of its size, trading disk writes for memory
	logSlack       = 128 << 20 // bytes by which the log may exceed the snapshot interval
	throttledBytes = 256 << 10 // per tick; enough to keep sessions alive
	throttleTicks  = 5         // for which one request lasts
)

// snapshotInterval is the number of applied bytes after which a snapshot is due.
func (n *Node) snapshotInterval() uint64 {
	return max(n.cfg.SnapshotBytes, min(n.snap.size, smallState), n.snap.size/snapshotShare)
}

func (n *Node) logBudget() uint64 { return n.snapshotInterval() + logSlack }

// logPinned reports whether the snapshot and the log are kept for a peer, which would otherwise need
// another snapshot as soon as it has this one.
func (n *Node) logPinned() bool {
	return n.snap.held < 2*n.logBudget() && slices.ContainsFunc(n.sending, func(s *sending) bool { return s.stage >= sendingFile })
}

// throttle limits the rate of the data lane on the leader.
type throttle struct {
	until time.Time
	spent int // bytes admitted while throttled, less throttledBytes for each tick
}

func (t *throttle) charge(now time.Time, bytes int) {
	if now.Before(t.until) {
		t.spent += bytes
	}
}

func (t *throttle) exhausted() bool { return t.spent >= throttledBytes }

func (n *Node) throttleLane() { n.throttle.until = n.now.Add(throttleTicks * n.cfg.Tick) }

func (n *Node) tickThrottle() {
	switch {
	case n.snap.held < n.logBudget() || !n.snap.busy && !n.logPinned():
	case n.leads():
		n.throttleLane()
	case n.leader != 0:
		n.emit(SendMessage{To: n.leader, Payload: []byte{msgThrottle}})
	}
	if n.throttle.spent > 0 {
		n.throttle.spent = max(n.throttle.spent-throttledBytes, 0)
		n.resumeLane()
	}
}
