package core

import (
	"time"

	"go.etcd.io/raft/v3/raftpb"
)

// A witness is a member that runs nothing. It stands at another site and adds the vote that an even number of nodes
// lacks: after a split into halves, the half that reaches the witness goes on. It keeps the whole log. Without that it
// could help to elect a node that lacks entries which only the witness and the dead leader had acknowledged.
//
// Its vote comes and goes with the number of voting nodes. Beside an odd number
// it would only make a majority larger: with three nodes and a witness that
// always votes, the loss of two stops the cluster just the same, and with one
// node the loss of the witness would stop it, too.

// WitnessFormat is the log's format from which on a member may be a witness: an
// older program would let it lead.
const WitnessFormat = 4

// witnessPause is the pause between a witness's attempts to hand over leadership. A witness
// leads only to replicate entries that the others lack, so it tries again as soon as raft
// has given up the last attempt.
const witnessPause = time.Second

// nodes are the members that are no witness.
func nodes(m Member) bool { return !m.Witness }

// witness is the one that may vote, or nil.
func (r *Roster) witness() *Member {
	for i := range r.Members {
		if r.Members[i].Witness && r.Members[i].Role != Leaving {
			return &r.Members[i]
		}
	}
	return nil
}

func (n *Node) isWitness(id ID) bool {
	m := n.roster.Member(id)
	return m != nil && m.Witness
}

// witnessChange gives the witness its vote, or takes it, so that the number of
// voters is odd.
func (n *Node) witnessChange() (raftpb.ConfChangeType, ID) {
	w := n.roster.witness()
	if w == nil {
		return 0, 0
	}
	odd := n.roster.voters(nodes)%2 == 1
	switch {
	case odd && w.Role == Voter:
		return raftpb.ConfChangeAddLearnerNode, w.ID
	case !odd && w.Role == Learner && n.caughtUp(w.ID):
		return raftpb.ConfChangeAddNode, w.ID
	}
	return 0, 0
}
