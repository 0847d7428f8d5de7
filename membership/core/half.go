package core

import "go.etcd.io/raft/v3"

// The half rule. A half of four or six voters that has lost the other half goes on as
// one of two does, once all the others are confirmed off. What was committed is on
// the disk of at least one of them, for it needed more than half; and nobody else can
// go on, for the others have lost their right with their boot.
//
// A majority is one more than a half. So one dead voter is answered for, and no other:
// nothing is decided without the real vote, and the real disk, of every survivor. By
// that the one with the newest entries leads, whoever had the others fenced. When the
// dead voter is out, the half is a majority of what remains, and the usual rules hold.

// HalfFormat is the log's format from which on a half of more than two voters may
// take over.
const HalfFormat = 4

// halfLimit is how long the survivors have to agree. Somebody who is confirmed off
// may be on again, and is not listened to for so long.
const halfLimit = 10 // failure timeouts

// requestOfHalf is whom this member needs fenced so that its half can go on, one after the
// other. Of each half only one member acts: the first by id that has the right. Nobody
// is fenced whom another survivor hears: by way of that one there is a majority.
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
		switch silent := n.now.Sub(n.det.contact(p)); {
		case silent >= n.cfg.FailureTimeout && hearing+unsettled == 0:
			lost = append(lost, l)
		case silent >= n.cfg.SuspectTimeout || p.hasRight && l.ID < n.self.ID:
			return TakeoverRequest{} // it is not clear yet who is here, or another one acts
		}
	}
	if 2*len(lost) != len(n.right.peers)+1 || n.DiskAge() >= n.cfg.DiskTransfer {
		return TakeoverRequest{}
	}
	for _, l := range lost {
		if !n.isConfirmedOff(l.ID) {
			return n.requestFor(l, "silent on all links")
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

// dropOffRecords forgets who is confirmed off: a later boot may take part soon. But where it was
// said already that the confirmation is in good hands, the log hears of it in any case.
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

// abandonTakeover ends a takeover by a half that does not agree in time, because one more has
// died or a majority has come together without this member. What was answered in the
// dead one's name is forgotten before that one is listened to again: a leader keeps it
// until it has stepped down for want of answers, a candidate until the next election.
func (n *Node) abandonTakeover() {
	if n.proxy.peer == 0 || !n.proxy.half {
		return
	}
	if n.proxy.over == 0 && n.now.Sub(n.proxy.since) >= halfLimit*n.cfg.FailureTimeout {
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
		if p := n.det.find(l.ID); p != nil && n.now.Sub(n.det.contact(p)) < n.cfg.FailureTimeout {
			here++
		}
	}
	return n.holds() && 2*here > len(n.right.peers)
}
