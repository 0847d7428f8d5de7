package control

import (
	"time"

	"github.com/holdfast-ha/holdfast/crm/state"
)

// waitTimers records when this node first saw each condition that it times.
//
// Invariant: how long an executor may take, or a device, is measured by one
// clock, this node's, and never by comparing the times of two nodes. What the log
// carries of other clocks counts only as a difference of two times of one clock.
// So a clock that is wrong, or jumps, expires no operation and delays no fencing.
// It is kept while following too: a new leader does not begin to count anew.
type waitTimers map[sinceKey]time.Time

// sinceKey identifies a timed condition by kind and subject.
type sinceKey struct {
	kind    string
	name    string
	at      uint64 // the log's index, or a boot
	attempt int
	running bool
}

// observe notes what is new and forgets what is over.
func (p waitTimers) observe(now time.Time, s *state.State) {
	here := map[sinceKey]bool{}
	note := func(key sinceKey) {
		here[key] = true
		p.begun(key, now)
	}
	batches := map[uint64]bool{} // far fewer than the operations
	for _, op := range s.Pending {
		batches[op.Index] = true
	}
	for index := range batches {
		note(batchKey(index))
	}
	for _, f := range s.Fencing {
		note(fenceKey(f))
	}
	for _, w := range s.Waking {
		note(powerOnKey(w))
	}
	for _, n := range s.Nodes {
		if n.Phase == state.PhaseLost {
			note(lostKey(n))
		}
		if n.ColdStart != 0 {
			note(coldStartKey(n))
		}
		if n.Phase == state.PhaseMember {
			note(joinKey(n))
			if n.Unfencing.Attempt > 0 {
				note(unfenceKey(n))
			}
			for _, key := range []sinceKey{mismatchKey(n), upKey(n), unconfirmedKey(n)} {
				if _, ok := p[key]; ok {
					here[key] = true
				}
			}
		} else if _, ok := p[backKey(n)]; ok && n.Phase == state.PhaseLost {
			here[backKey(n)] = true
		}
	}
	for key := range p {
		if !here[key] {
			delete(p, key)
		}
	}
}

// noteUp notes which members the detector finds up in the boot in which they
// joined, also while this node follows: it may lead in a moment.
func (p waitTimers) noteUp(now time.Time, s *state.State, members map[string]Presence) {
	for name, n := range s.Nodes {
		if m, known := members[name]; known && n.Phase == state.PhaseMember && m.Boot == n.Boot && !m.Lost {
			p.begun(upKey(n), now)
		}
	}
}

// begun is since when a key holds; it begins now if it is new.
func (p waitTimers) begun(key sinceKey, now time.Time) time.Time {
	if at, ok := p[key]; ok {
		return at
	}
	p[key] = now
	return now
}

// batchKey is for the operations that one entry has ordered.
func batchKey(index uint64) sinceKey { return sinceKey{kind: "batch", at: index} }

func fenceKey(f *state.Fencing) sinceKey {
	return sinceKey{kind: "fence", name: f.ID, attempt: f.Attempt, running: f.Running}
}

func powerOnKey(w *state.Waking) sinceKey {
	return sinceKey{kind: "wake", name: w.Target, at: w.Boot, attempt: w.Attempt, running: w.Running}
}

func joinKey(n *state.Node) sinceKey { return sinceKey{kind: "join", name: n.Name, at: n.Joined} }

// coldStartKey is for a node that has not joined since the cluster started cold.
func coldStartKey(n *state.Node) sinceKey {
	return sinceKey{kind: "cold", name: n.Name, at: uint64(n.ColdStart)}
}

func lostKey(n *state.Node) sinceKey { return sinceKey{kind: "lost", name: n.Name, at: n.Joined} }

// backKey is for a lost node that is heard again.
func backKey(n *state.Node) sinceKey { return sinceKey{kind: "back", name: n.Name, at: n.Joined} }

// mismatchKey is for a member of which the detector says something else than the
// log: nothing at all, or another boot.
func mismatchKey(n *state.Node) sinceKey {
	return sinceKey{kind: "strange", name: n.Name, at: n.Joined}
}

// unconfirmedKey is for a member that has not been heard in the boot in which it joined.
func unconfirmedKey(n *state.Node) sinceKey {
	return sinceKey{kind: "unconfirmed", name: n.Name, at: n.Joined}
}

// upKey is for a member that the detector has found up since it joined: from then on the
// detector's verdict cannot predate the join.
func upKey(n *state.Node) sinceKey { return sinceKey{kind: "up", name: n.Name, at: n.Joined} }
