package core

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
)

// Rules R3 and R4. When one of two voters falls silent, or its disk hangs for good,
// the other one can not commit anything, so the log can not order a fencing. Whoever has the right
// (right.go) wishes for it in its View, and its owner has the node fenced. Once
// it is confirmed that the silent boot has lost its power, its vote can do no
// harm any more, and this member gives the answers in its place: it is elected,
// takes the dead one out of the voters, and from then on is a majority alone.
//
// Both may wish for the death of the other at the same time. If both die, nobody
// has taken over; if one dies, its right died before it could be used.

// TakeoverRequest is whom this member needs fenced to go on. The zero value is nobody.
type TakeoverRequest struct {
	ID     ID
	Name   string
	Boot   uint64
	Reason string
	After  int // how many of the other half are confirmed off already: the race is decided
}

// proxy is the dead voter for which this member answers.
type proxy struct {
	peer    ID
	since   time.Time
	over    uint64            // the term since which it answers no more, see half.go
	answers []*raftpb.Message // not yet given
	half    bool              // more than one is off; the right may be void before this is over
}

// offRecord is a voter that is confirmed off.
type offRecord struct {
	id   ID
	then Propose // the application's word for it, once this member is a majority
	told bool    // who asked for it has his answer, and does not wait for that
}

// updateTakeoverRequest begins and ends the wish. It stays while the peer boots again: that
// ends the fencing, and is no reason to let it in before (rule R3).
func (n *Node) updateTakeoverRequest() {
	was := n.takeoverRequest
	if n.DiskAge() >= n.cfg.DiskTransfer {
		n.hungAt = n.now
	}
	switch {
	case n.proxy.peer != 0:
		n.takeoverRequest = TakeoverRequest{}
	case !n.holds():
		n.takeoverRequest = TakeoverRequest{}
		n.dropOffRecords()
	case len(n.right.peers) > 1:
		n.takeoverRequest = n.requestOfHalf()
	case n.takeoverRequest.ID != 0:
		if p := n.det.find(n.takeoverRequest.ID); p != nil && p.state == Up && p.boot == n.takeoverRequest.Boot && p.diskAge < n.cfg.DiskFailure {
			n.takeoverRequest = TakeoverRequest{}
		}
	case n.hungAt.Equal(n.now):
	default:
		n.takeoverRequest = n.requestOfTwo(n.right.peers[0])
	}
	if may := n.mayGoOn(); n.takeoverRequest != was || may != n.may {
		n.may = may
		n.changes++
	}
}

func (n *Node) requestOfTwo(l life) TakeoverRequest {
	switch p := n.det.find(l.ID); {
	case p == nil:
	case n.now.Sub(n.det.contact(p)) >= n.cfg.FailureTimeout:
		return n.requestFor(l, "silent on all links")
	case min(p.diskAge, n.now.Sub(n.hungAt)) >= n.cfg.DiskFailure: // on a shared storage both hang, and come back one after the other
		return n.requestFor(l, "its disk hangs")
	}
	return TakeoverRequest{}
}

func (n *Node) requestFor(l life, reason string) TakeoverRequest {
	return TakeoverRequest{ID: l.ID, Name: n.roster.Member(l.ID).Name, Boot: l.Boot, Reason: reason, After: len(n.confirmedOff)}
}

// barred says whether a member may not be let in, because it is being fenced or
// its place is being cleared.
func (n *Node) barred(id ID) bool { return n.takeoverRequest.ID == id || n.answersFor(id) }

// answersFor says whether a member is confirmed off, and this one goes on without it.
func (n *Node) answersFor(id ID) bool {
	return n.proxy.peer != 0 && (n.proxy.peer == id || slices.ContainsFunc(n.confirmedOff, func(b offRecord) bool { return b.id == id }))
}

// takeOver uses the right.
func (n *Node) takeOver(in TakeOver) {
	peer := n.roster.Named(in.Name)
	switch {
	case peer == nil:
		n.emit(Resolved{Key: in.Key, Err: fmt.Errorf("take over from %q: %w", in.Name, ErrNoMember)})
		return
	case n.answersFor(peer.ID):
	case in.Force && n.pair() == peer.ID && !n.holds():
		n.beginRecovery(Propose{Key: in.Key, Data: in.Data})
		return
	case !n.holds() || n.right.of(peer.ID).ID == 0 || in.Boot < n.right.of(peer.ID).Boot || n.majorityIsBack():
		n.emit(Resolved{Key: in.Key, Err: fmt.Errorf("take over from %q (boot %d): %w", in.Name, in.Boot, ErrNoRight)})
		return
	}
	n.confirmedOff = slices.DeleteFunc(n.confirmedOff, func(b offRecord) bool { return b.id == peer.ID })
	n.confirmedOff = append(n.confirmedOff, offRecord{id: peer.ID, then: Propose{Key: in.Key, Data: in.Data}})
	n.takeoverRequest = TakeoverRequest{}
	n.changes++
	if n.proxy.peer != 0 {
		return
	}
	if len(n.confirmedOff) <= len(n.right.peers)/2 { // of two there is one, and perhaps no right
		n.confirmedOff[len(n.confirmedOff)-1].told = true
		n.emit(Resolved{Key: in.Key})
		return
	}
	n.proxy = proxy{peer: n.confirmedOff[0].id, since: n.now, half: len(n.right.peers) > 1}
	if n.role != raft.StateLeader {
		_ = n.rn.Campaign() // also where an election is open: the dead one was asked in it, and this asks again
	}
}

// campaignByProxy has this member elected with the dead one's vote, where an election was lost.
func (n *Node) campaignByProxy() {
	if n.proxy.peer != 0 && n.proxy.over == 0 && n.role == raft.StateFollower {
		_ = n.rn.Campaign()
	}
}

// removeFencedVoter takes the dead one out of the voters. raft drops such a proposal for as
// long as an earlier change may not have been applied.
func (n *Node) removeFencedVoter() {
	if n.proxy.peer == 0 || !n.leads() || n.appliedTerm != n.term || n.changing > n.applied {
		return
	}
	_ = n.rn.ProposeConfChange(&raftpb.ConfChangeV2{Changes: []*raftpb.ConfChangeSingle{{
		Type: raftpb.ConfChangeRemoveNode.Enum(), NodeId: new(uint64(n.proxy.peer)),
	}}})
}

// answerFor gives a dead voter's answer to a message of raft. It votes for this
// member and has all that it is sent.
func (n *Node) answerFor(m *raftpb.Message) {
	if n.proxy.over != 0 {
		return
	}
	a := &raftpb.Message{From: new(m.GetTo()), To: new(m.GetFrom()), Term: new(m.GetTerm())}
	switch m.GetType() {
	case raftpb.MsgPreVote:
		a.Type = raftpb.MsgPreVoteResp.Enum()
	case raftpb.MsgVote:
		a.Type = raftpb.MsgVoteResp.Enum()
	case raftpb.MsgHeartbeat:
		a.Type, a.Context = raftpb.MsgHeartbeatResp.Enum(), m.GetContext()
	case raftpb.MsgApp:
		a.Type, a.Index = raftpb.MsgAppResp.Enum(), new(m.GetIndex()+uint64(len(m.GetEntries())))
	default:
		return
	}
	n.proxy.answers = append(n.proxy.answers, a)
}

// giveAnswers steps what the dead voter would have said.
func (n *Node) giveAnswers() {
	for len(n.proxy.answers) > 0 {
		a := n.proxy.answers[0]
		n.proxy.answers = n.proxy.answers[1:]
		_ = n.rn.Step(a) // an error means that nobody asks any more
	}
}

// finishTakeover ends the takeover when the dead one is no voter any more. What it had
// said in its place is forgotten with its progress; it comes back as a learner.
func (n *Node) finishTakeover() {
	if voter, _ := inConf(n.conf, n.proxy.peer); n.proxy.peer == 0 || voter {
		return
	}
	n.proxy, n.right = proxy{}, right{}
	for _, b := range n.sortOffRecords() {
		n.propose(b.then)
		n.confirmedOff = n.confirmedOff[1:]
	}
}

// sortOffRecords puts the buried in the order of their keys. In that they leave, one by one:
// see lowest.
func (n *Node) sortOffRecords() []offRecord {
	slices.SortFunc(n.confirmedOff, func(a, b offRecord) int { return cmp.Compare(a.then.Key, b.then.Key) })
	return n.confirmedOff
}
