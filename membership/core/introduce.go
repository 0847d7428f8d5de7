package core

import (
	"encoding/json"
	"slices"
	"time"
)

// A member that was down while others joined or changed their keys refuses their packets.
// If the leader is one of them, the member would never catch up. So a voter that hears a
// member whose log predates the roster sends it the current peers. The member exchanges
// packets with these introduced peers until its own log has caught up.
//
// While many members join, all lag a little and catch up by themselves. So a member that
// knows the leader gets an introduction only when its log has stalled.

const introducePause = time.Second // that long, and also between two introductions

// behind is a member whose log is older than the roster.
type behind struct {
	applied uint64
	since   time.Time // when applied last changed
	told    time.Time // when it last got an introduction
}

// introduction is the message, in JSON.
type introduction struct {
	Index uint64 // of the log entry that changed the roster last
	Peers []Peer
}

// introduce tells a member that lags behind the present roster about its peers. Only voters
// send introductions; see introduced.
func (n *Node) introduce(to ID, applied uint64) {
	if !isVoter(n.conf, n.self.ID) || applied >= n.rosterIndex || n.roster.Member(to) == nil || applied == 0 && n.awaitsItsTurn(to) {
		delete(n.behind, to)
		return
	}
	b := n.behind[to]
	if b.since.IsZero() || b.applied != applied {
		b.applied, b.since = applied, n.now
	}
	lost := n.isNewTo(applied) || n.now.Sub(b.since) >= introducePause
	if again := n.now.Sub(b.told) >= introducePause; !lost || !again {
		n.behind[to] = b
		return
	}
	b.told = n.now
	n.behind[to] = b
	peers := n.roster.Peers(to)
	msg, err := json.Marshal(introduction{Index: n.rosterIndex, Peers: peers})
	if err != nil {
		n.fatal(err)
		return
	}
	n.emit(SendMessage{To: to, Payload: append([]byte{msgPeers}, msg...)})
}

// awaitsItsTurn reports whether the leader of a large cluster has yet to add a member to raft. It adds one
// per tick, and until then the member's log has not stalled.
func (n *Node) awaitsItsTurn(id ID) bool {
	return Large(len(n.det.peers)) && n.roster.Member(id).Role == Joining
}

// isNewTo reports whether the leader, with its current keys, is unknown to a member that
// has applied the log up to this index. A member with an empty log learned its peers at
// admission.
func (n *Node) isNewTo(applied uint64) bool {
	l := n.roster.Member(n.leader)
	return applied > 0 && l != nil && max(l.Joined, l.Keyed) > applied
}

// introduced handles an introduction. Our outdated log need not show the sender as a voter,
// because all voters of that time may be gone. Peers that our log has revoked stay
// excluded.
func (n *Node) introduced(from ID, body []byte) {
	var in introduction
	m := n.roster.Member(from)
	if m == nil || m.Role == Leaving || m.Observer || json.Unmarshal(body, &in) != nil || in.Index <= n.applied || len(in.Peers) > MemberLimit {
		return
	}
	in.Peers = slices.DeleteFunc(in.Peers, func(p Peer) bool {
		return p.ID == n.self.ID || p.ID == 0 || CheckPeer(p) != nil || n.roster.IsRevoked(p.Cert)
	})
	n.introducedPeers = in
	n.peersChanged()
}

// dropIntroduced forgets the introduction once our own log has come as far.
func (n *Node) dropIntroduced() {
	if n.introducedPeers.Index != 0 && n.applied >= n.introducedPeers.Index {
		n.introducedPeers = introduction{}
		n.peersChanged()
	}
}

// knows says whether packets from this member are accepted.
func (n *Node) knows(id ID) bool {
	return n.roster.Member(id) != nil || slices.ContainsFunc(n.introducedPeers.Peers, func(p Peer) bool { return p.ID == id })
}
