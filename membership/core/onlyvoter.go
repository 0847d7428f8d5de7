package core

import (
	"slices"

	"go.etcd.io/raft/v3/raftpb"
)

// trustOnlyVoter lets the only voter have this member's vote although its log is shorter.
//
// The only voter may lose power after the others learned that they were demoted, but before
// its own disk recorded that. After a restart it asks a former voter, whose log is now
// longer, for a vote. Raft would refuse it for ever, and no other member can lead.
//
// Invariant: no committed entry is lost. Entries committed under a configuration with one
// voter are on that voter's disk. So are all earlier ones, because it took part in the
// change that demoted the last other voter. This configuration is also the latest: only
// that voter could propose another, and only after its disk had this one (R0), in which
// case it would not ask; or else this member's log has that change.
func (n *Node) trustOnlyVoter(m *raftpb.Message) {
	vote := m.GetType() == raftpb.MsgVote || m.GetType() == raftpb.MsgPreVote
	only := slices.Equal(n.conf.GetVoters(), []uint64{m.GetFrom()}) && len(n.conf.GetVotersOutgoing()) == 0
	if !vote || !only || n.changing > n.applied {
		return
	}
	m.LogTerm = new(m.GetTerm()) // as good as any log that there is
}
