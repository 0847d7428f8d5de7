package core

import "go.etcd.io/raft/v3"

// The half rule. When half of four or six voters lose contact with the other half, they
// take over as one of two voters does, once the whole other half is confirmed off. Every
// committed entry is on at least one survivor's disk, because it needed more than half. The
// other half cannot take over, because its right ended with its boots.
//
// A majority is half plus one, so this member answers for exactly one fenced voter. Every
// decision then needs the real vote and disk of every survivor, and the survivor with the
// newest entries leads. If that is not the one that did the fencing, it makes its own attempt
// once halfLimit has ended the other's. When the fenced voter is removed, the half is a
// majority and the usual rules apply.

// HalfFormat is the log's format from which on a half of more than two voters may
// take over.
const HalfFormat = 4

// halfLimit is how long the survivors have to agree. A member that was confirmed off may be
// running again, and is ignored for this long.
const halfLimit = 10 // failure timeouts

// requestOfHalf returns the next voter that must be fenced for this half to take over. Only
// one member of each half acts: the one with the lowest id that has the right. A voter that
// another survivor still hears is not fenced, because a majority is reachable through that
// survivor.
func (n *Node) requestOfHalf() TakeoverRequest {
	if n.majorityIsBack() {
		n.dropOffRecords()
		return TakeoverRequest{}
	}
	var lost []life
	for _, l := range n.right.peers {
		p := n.det.find(l.ID)
		if p == nil {
			return TakeoverRequest{}
		}
		_, hearing, unsettled := n.det.survey(n.now, p)
		switch {
		case !p.off && n.det.mayBeOurFault(n.now, p):
			return TakeoverRequest{} // without working streams, these members are no half, and several might claim the same partner
		case p.off || n.det.silence(n.now, p) >= n.cfg.FailureTimeout && hearing+unsettled == 0:
			lost = append(lost, l)
		case n.det.suspects(n.now, p) || p.hasRight && l.ID < n.self.ID:
			return TakeoverRequest{} // the split is not clear yet, or another member acts
		case p.state != Up || n.now.Sub(p.upSince) < n.cfg.SuspectTimeout:
			return TakeoverRequest{} // after an outage of the whole network, the others may be about to return too
		}
	}
	if 2*len(lost) != len(n.right.peers)+1 || n.DiskAge() >= n.cfg.DiskTransfer {
		return TakeoverRequest{}
	}
	for _, l := range lost {
		if !n.isConfirmedOff(l.ID) {
			return n.requestFor(l, n.det.trouble(n.now, n.det.find(l.ID)))
		}
	}
	return TakeoverRequest{}
}

// majorityIsBack says whether more than half of more than two voters agree: then the
// log can order what has to be done.
func (n *Node) majorityIsBack() bool {
	return len(n.right.peers) > 1 && n.proxy.peer == 0 && n.leader != 0
}

func (n *Node) isConfirmedOff(id ID) bool {
	for _, b := range n.confirmedOff {
		if b.id == id {
			return true
		}
	}
	return false
}

// dropOffRecords forgets which voters are confirmed off, because a later boot of one may
// take part soon. A confirmation that was already acknowledged to the caller is still
// proposed to the log; the others fail with ErrNoRight.
func (n *Node) dropOffRecords() {
	for _, b := range n.sortOffRecords() {
		if b.told {
			n.propose(b.then)
			n.owe(b.then.Key)
		} else {
			n.emit(Resolved{Key: b.then.Key, Err: ErrNoRight})
		}
		n.confirmedOff = n.confirmedOff[1:]
	}
}

// yieldToLeader stops answering for a fenced voter once another member leads. That member has a
// real majority, so some of the other half are back, and its next barrier gives them the right again.
//
// Invariant: a member that has followed another leader since it took over never answers for a fenced voter.
func (n *Node) yieldToLeader() {
	if n.proxy.half && n.proxy.over == 0 && n.leader != 0 && n.leader != n.self.ID {
		n.proxy.over, n.proxy.answers = n.term, nil
	}
}

// abandonTakeover ends a half's takeover that has yielded or timed out, because another voter died or
// a majority formed without this member. Raft must forget the answers given for the fenced
// voter before its real messages are accepted again. So a leader waits until it has stepped
// down, and a candidate until the next election.
func (n *Node) abandonTakeover() {
	if n.proxy.peer == 0 || !n.proxy.half {
		return
	}
	if n.proxy.over == 0 && n.now.Sub(n.proxy.since) >= halfLimit*n.cfg.slowTimeout() {
		n.proxy.over = n.term
	}
	counts := n.role == raft.StateLeader || n.role == raft.StateCandidate && n.term == n.proxy.over
	if n.proxy.over != 0 && !counts {
		n.dropOffRecords()
		n.proxy, n.right = proxy{}, right{}
		n.changes++
	}
}

// mayGoOn says whether this member can become part of a majority without those that are
// silent now, if they are fenced.
func (n *Node) mayGoOn() bool {
	here := 1
	for _, l := range n.right.peers {
		if p := n.det.find(l.ID); p != nil && n.det.silence(n.now, p) < n.cfg.FailureTimeout {
			here++
		}
	}
	return n.hasTakeoverRight() && 2*here > len(n.right.peers)
}
