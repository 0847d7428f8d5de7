package core

import (
	"slices"

	"go.etcd.io/raft/v3/raftpb"
)

// A change of the voters ends the right to take over as soon as it is in the log (takeoverright.go),
// and a member counts as up for the whole suspect timeout after it has failed. A vote that is
// given in that time could not be committed, or would go to a dead member; the leader could
// then neither go on nor take over. So the leader gives a vote only at the moment when the
// member and a majority of the voters have answered it.

// promotion is a vote that is due at this tick.
type promotion struct {
	id       ID
	answered []ID // since the tick
}

// noteAnswer counts a response to the leader, and proposes the vote that is due once all
// that it takes have answered.
func (n *Node) noteAnswer(m *raftpb.Message) {
	p, from := &n.promotion, ID(m.GetFrom())
	if p.id == 0 || m.GetType() != raftpb.MsgHeartbeatResp || !n.Leads(m.GetTerm()) || slices.Contains(p.answered, from) {
		return
	}
	p.answered = append(p.answered, from)
	voters, here := n.conf.GetVoters(), 0
	for _, v := range voters {
		if ID(v) == n.self.ID || slices.Contains(p.answered, ID(v)) {
			here++
		}
	}
	if 2*here <= len(voters) || !slices.Contains(p.answered, p.id) {
		return
	}
	if typ, id := n.nextChange(); typ == raftpb.ConfChangeAddNode && id == p.id && n.proxy.peer == 0 {
		n.proposeChange(typ, id)
	}
	*p = promotion{}
}
