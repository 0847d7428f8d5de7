package core

import (
	"encoding/json"
	"slices"
	"time"
)

// A member that was away while others joined, or changed their keys, does not
// know them, and refuses them: also the leader, if it is one of these, and then
// it would never catch up. So whoever hears a member whose log is older than
// the present roster tells it the present peers. They count as introduced:
// packets are exchanged with them until the own log has caught up and decides.
//
// While many join, everybody is a little behind all the time, and catches up by
// itself. So who knows the leader is only told when its log stands still.

const introducePause = time.Second // that long, and also between two introductions

// behind is a member whose log is older than the roster.
type behind struct {
	applied uint64
	since   time.Time // it stands still
	told    time.Time // who the others are
}

// introduction is the message, in JSON.
type introduction struct {
	Index uint64 // of the log entry that changed the roster last
	Peers []Peer
}

// introduce tells a member that lags behind the present roster about its peers.
// Only a voter's word counts, see introduced, so nobody else says it.
func (n *Node) introduce(to ID, applied uint64) {
	if voter, _ := inConf(n.conf, n.self.ID); !voter || applied >= n.rosterIndex || n.roster.Member(to) == nil {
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

// isNewTo says whether the leader, as it is now, is a stranger to a member whose log
// ends there. One with an empty log was told the others when it was admitted.
func (n *Node) isNewTo(applied uint64) bool {
	l := n.roster.Member(n.leader)
	return applied > 0 && l != nil && max(l.Joined, l.Keyed) > applied
}

// introduced takes an introduction from a voter. By the own log, which is old, it need
// not be one yet: all voters of that time may be gone for good. What we removed
// ourselves stays out.
func (n *Node) introduced(from ID, body []byte) {
	var in introduction
	m := n.roster.Member(from)
	if m == nil || m.Role == Leaving || m.Observer || json.Unmarshal(body, &in) != nil || in.Index <= n.applied || len(in.Peers) > MaxMembers {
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

// knows says whether packets from this member are welcome.
func (n *Node) knows(id ID) bool {
	return n.roster.Member(id) != nil || slices.ContainsFunc(n.introducedPeers.Peers, func(p Peer) bool { return p.ID == id })
}
