package core

import (
	"slices"

	"go.etcd.io/raft/v3/raftpb"
)

// In a large cluster most members are learners, and no commit waits for them. So the leader
// holds an entry back until it is committed and sends it together with the commit index.
// That costs one message, disk write and response instead of two, and the entry is applied
// no later.

// hold returns what is to be sent in the place of m now, if anything. The rest waits for
// raft's next message to that member, or the next tick. The result is always a message that
// raft could have produced itself.
func (n *Node) hold(m *raftpb.Message) *raftpb.Message {
	to := ID(m.GetTo())
	if voter, _ := inConf(n.conf, to); m.GetType() != raftpb.MsgApp || voter || !Large(len(n.det.peers)) {
		return m
	}
	if h := n.held[to]; h != nil {
		delete(n.held, to)
		if !follows(m, h) {
			return m // raft has started over, from the entries that it knows this member to have
		}
		h.Entries = slices.Concat(h.Entries, m.GetEntries())
		h.Commit = m.Commit
		m = h
	}
	if len(m.GetEntries()) > 0 && m.GetCommit() <= m.GetIndex() {
		n.held[to] = m
		return nil
	}
	return m
}

// follows says whether m goes on where h ends.
func follows(m, h *raftpb.Message) bool {
	return m.GetTerm() == h.GetTerm() && m.GetIndex() == h.GetIndex()+uint64(len(h.GetEntries()))
}

// release sends the held messages whose entries were not committed by this tick.
func (n *Node) release() {
	for _, m := range n.roster.Members { // in order
		if h := n.held[m.ID]; h != nil {
			delete(n.held, m.ID)
			n.post(h)
		}
	}
	clear(n.held)
}
