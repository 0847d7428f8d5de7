package core

import (
	"cmp"
	"encoding/binary"
	"slices"
	"time"

	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"
)

// Rule R2. The right to take over from the other one of two voters comes with a barrier: an
// entry that the leader proposes after it has applied the configuration of two. Whatever
// was committed before lies before the barrier in both logs, and whatever is committed
// after it needs both disks. So a member that has applied the barrier has every committed
// entry, for as long as there are these two voters. The right is never stored on disk: it
// ends with this daemon, with the boot of the other one that the barrier names, and with
// the configuration.
//
// The same holds for a half of four or six voters, with one difference: what is committed
// needs one disk of each half. So the half together has every committed entry, and half.go
// says how it finds out which member has the latest ones. The right proves there that the
// other half has not gone on alone: for that, it would have had this boot fenced.

// right is this member's right to take over; the zero value is none.
type right struct {
	index uint64 // of the barrier
	peers []life // all other voters, sorted by id
}

// of is the life of a voter that the right is about, or the zero value.
func (r *right) of(id ID) life {
	for _, l := range r.peers {
		if l.ID == id {
			return l
		}
	}
	return life{}
}

// barrier is the entry, in the log as a row of numbers.
type barrier struct {
	since uint64 // which configuration: Roster.VotersSince
	lives []life // of all voters, the leader's first
}

const barrierPause = time.Second // before the same barrier is proposed again

func (b barrier) encode() []byte {
	out := binary.AppendUvarint(nil, b.since)
	for _, l := range b.lives {
		for _, v := range []uint64{uint64(l.ID), l.Boot, l.Incarnation} {
			out = binary.AppendUvarint(out, v)
		}
	}
	return out
}

func decodeBarrier(data []byte) (barrier, bool) {
	r := reader{b: data}
	b := barrier{since: r.uvarint()}
	for len(r.b) > 0 && len(b.lives) < MaxVoters {
		b.lives = append(b.lives, life{ID(r.uvarint()), r.uvarint(), r.uvarint()})
	}
	return b, !r.bad && len(r.b) == 0
}

// raiseBarrier, on the leader, proposes a new barrier whenever a voter has restarted or the
// configuration has changed.
func (n *Node) raiseBarrier() {
	others := n.otherEvenVoters()
	if format := n.roster.format(); len(others) == 0 || n.proxy.peer != 0 || format < PairFormat || len(others) > 1 && format < HalfFormat {
		return
	}
	b := barrier{since: n.roster.VotersSince, lives: []life{{n.self.ID, n.boot, n.inc}}}
	for _, id := range others {
		p := n.det.find(id)
		if p == nil || p.state != Up {
			return
		}
		b.lives = append(b.lives, life{p.id, p.boot, p.incarnation})
	}
	if n.changing > n.applied || n.hasTakeoverRight() && slices.Equal(n.right.peers, b.lives[1:]) {
		return
	}
	if b.since == n.barrier.since && slices.Equal(b.lives, n.barrier.lives) && n.now.Sub(n.barrierAt) < barrierPause {
		return
	}
	n.barrier, n.barrierAt = b, n.now
	// Dropped or lost: it is proposed again.
	_ = n.rn.Propose(envelope{kind: kindBarrier, proposer: n.self.ID, incarnation: n.inc, data: b.encode()}.encode())
}

// applyBarrier grants the right if the barrier names this incarnation. A barrier replayed
// after a restart names an earlier one and grants nothing.
func (n *Node) applyBarrier(index uint64, data []byte) {
	b, ok := decodeBarrier(data)
	me := slices.Index(b.lives, life{n.self.ID, n.boot, n.inc})
	if !ok || me < 0 || b.since != n.roster.VotersSince {
		return
	}
	peers := slices.Delete(b.lives, me, me+1)
	slices.SortFunc(peers, func(a, b life) int { return cmp.Compare(a.ID, b.ID) })
	others := n.otherEvenVoters()
	if !slices.EqualFunc(peers, others, func(l life, id ID) bool { return l.ID == id }) || len(others) == 0 {
		return
	}
	for _, p := range peers {
		if n.boots[p.ID] > p.Boot {
			return // it has booted again since, and takes part
		}
	}
	n.right = right{index: index, peers: peers}
	n.changes++
}

// hasTakeoverRight says whether this member has the right now. A change of the voters ends
// it as soon as it is in the log: the others may have committed it already, and
// go on without this member.
func (n *Node) hasTakeoverRight() bool { return n.right.index != 0 && n.changing < n.right.index }

// noteEntries watches what is appended for changes of the voters.
func (n *Node) noteEntries(entries []*raftpb.Entry) {
	for _, e := range entries {
		if e.GetIndex() <= n.changing {
			n.changing = e.GetIndex() - 1 // it was overwritten, and what lay before it may have been one as well
		}
		if n.changesVoters(e) {
			n.changing = e.GetIndex()
		}
	}
}

func (n *Node) changesVoters(e *raftpb.Entry) bool {
	if e.GetType() == raftpb.EntryNormal {
		return false
	}
	cc := &raftpb.ConfChangeV2{}
	if e.GetType() != raftpb.EntryConfChangeV2 || proto.Unmarshal(e.GetData(), cc) != nil {
		return true
	}
	return slices.ContainsFunc(cc.GetChanges(), func(c *raftpb.ConfChangeSingle) bool {
		voter, _ := inConf(n.conf, ID(c.GetNodeId()))
		return voter || c.GetType() != raftpb.ConfChangeAddLearnerNode
	})
}
