package core

import (
	"slices"

	"go.etcd.io/raft/v3/raftpb"
)

// Rule R6. A disk that names no other voter may be an old copy, and the former voters may have continued since.
// So an only voter that starts takes no part until each former voter has answered, or its owner has excused
// that member with a TakeOver, usually because the machine is off.
//
// An excused member may still have a newer log. When the two meet, one of them starts over: the one that is
// still waiting if the other is active, and otherwise the one with the older set of voters.

// awaitsFormerVoter reports whether rule R6 makes this member wait for m.
func (n *Node) awaitsFormerVoter(m Member) bool {
	return n.cfg.AwaitFormerVoters && n.soleVoter() && m.Voted && !m.Witness && m.Role != Leaving && m.ID != n.self.ID &&
		!n.hasAnswered(m.ID) && !n.isExcused(m.ID)
}

// excuse ends the wait for a former voter in a boot and those before it, or with 0 in all boots.
func (n *Node) excuse(id ID, boot uint64) {
	n.readmission.excused = append(n.readmission.excused, life{ID: id, Boot: boot})
	n.changes++
	n.tryReadmission()
}

// isExcused ends when a later boot is heard, because that boot may continue alone on this member's answer.
func (n *Node) isExcused(id ID) bool {
	p := n.det.find(id)
	return slices.ContainsFunc(n.readmission.excused, func(l life) bool { return l.ID == id && (l.Boot == 0 || p == nil || p.boot <= l.Boot) })
}

// missedVoterChange reports whether another member knows a change of the voters that this only voter lacks.
// Nobody else can have made that change, so this disk is an old copy.
func (n *Node) missedVoterChange(since uint64) bool {
	return n.soleVoter() && since > n.roster.VotersSince && (n.changing <= n.applied || since > n.changing)
}

// diverged reports whether a member's log and that of this active member have continued separately.
func (n *Node) diverged(k readmitRequest) bool {
	voter, _ := inConf(n.conf, k.From.ID)
	return n.missedVoterChange(k.Since) || n.leads() && k.onlyVoter() && !voter
}

// fromRivalLeader reports whether a leader's message has reached the only voter, which must not follow it.
func (n *Node) fromRivalLeader(m *raftpb.Message) bool {
	return n.leads() && n.soleVoter() && (m.GetType() == raftpb.MsgApp || m.GetType() == raftpb.MsgHeartbeat)
}
