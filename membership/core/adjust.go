package core

import (
	"slices"
	"time"
)

// SetFailureTimeout changes the silence after which a leader declares a member
// lost. The caller has validated it.
func (n *Node) SetFailureTimeout(d time.Duration) {
	n.timeout = d
	if Large(len(n.det.peers)) { // quick heartbeats would keep the voters busy
		d = max(d, time.Second)
	}
	if d != n.cfg.FailureTimeout {
		n.cfg.FailureTimeout, n.det.cfg.FailureTimeout = d, d
		n.changes++
	}
}

// adoptTimeout gives a witness, which does not read the configuration, the failure timeout of its leader.
func (n *Node) adoptTimeout(from ID, d time.Duration) {
	if from == n.leader && d >= ShortestFailureTimeout && d != n.timeout && n.isWitness(n.self.ID) {
		n.SetFailureTimeout(d)
	}
}

// Period is the time between two Ticks. It can change with each Step.
func (n *Node) Period() time.Duration { return min(n.cfg.Tick, n.det.pace()) }

// SetPriorities says which links are preferred: the higher, the more. It takes effect
// with the next tick.
func (n *Node) SetPriorities(priorities []int) {
	n.det.priorities = slices.Clone(priorities)
	n.changes++
}

// Token finds a join token that the cluster remembers, or nil.
func (r *Roster) Token(id string) *Token {
	if i, found := r.searchToken(id); found {
		return &r.Tokens[i]
	}
	return nil
}
