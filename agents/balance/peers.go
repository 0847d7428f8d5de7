package balance

import (
	"fmt"
	"net/netip"

	"github.com/holdfast-ha/holdfast/agents/balance/internal/nft"
	"github.com/holdfast-ha/holdfast/agents/balance/internal/table"
)

// Peer is another member of the cluster on one link. A firewall that is reloaded without a rule for it keeps the open
// connections, so the harm comes much later.
type Peer struct{ Own, Remote netip.AddrPort }

// shutOut finds the chains that stop new connections of peers, or to them.
func shutOut(rules *nft.Ruleset, l layout, peers []Peer) (out []Objection) {
	var found, unanswered objections
	in := inspection{layout: l}
	for _, peer := range peers {
		for _, protocol := range []table.Protocol{table.TCP, table.UDP} {
			p := passage{
				caller:  caller{address: netip.AddrPortFrom(peer.Remote.Addr(), unnamed(peer.Own.Addr()).Port()), link: l.linkTo(Site{}, peer.Remote.Addr())},
				listen:  Listen{Protocol: protocol},
				virtual: peer.Own, server: peer.Own, local: true,
			}
			if protocol == table.UDP {
				p.address = peer.Remote
			}
			first := in.opening(p)
			later := first // both sides send datagrams, so the peer's may count as answers
			later.New = protocol == table.TCP
			if fate := rules.Trace(first); fate.Outcome == nft.Dropped && rules.Trace(later).Outcome == nft.Dropped && !l.has(peer.Remote.Addr()) {
				found.add("", fate, untranslated, p)
			}
			if fate := rules.Trace(answerOf(peer, first)); protocol == table.TCP && fate.Outcome == nft.Dropped && !l.has(peer.Remote.Addr()) {
				unanswered.add("", fate, following, p)
			}
		}
	}
	for _, o := range found {
		cause, where := o.cause()
		text := fmt.Sprintf("%s drops new connections of other nodes, so the cluster works only while no other node does the same: add %s %s", cause, o.remedies(), where)
		out = append(out, Objection{Text: text, Certain: true, OfCluster: true})
	}
	for _, o := range unanswered {
		cause, where := o.cause()
		text := fmt.Sprintf("%s drops the answers to this node's connections to other nodes: add %s %s", cause, o.remedies(), where)
		out = append(out, Objection{Text: text, Certain: true, OfCluster: true})
	}
	return out
}

// answerOf is the peer's answer to a connection that this node makes. It arrives where the peer's own first packet does.
func answerOf(peer Peer, first nft.Packet) nft.Packet {
	from := netip.AddrPortFrom(peer.Own.Addr(), unnamed(peer.Own.Addr()).Port())
	first.ACK, first.New, first.IsReply = true, false, true
	first.Original, first.Reply = nft.Ends{From: from, To: peer.Remote}, nft.Ends{From: peer.Remote, To: from}
	return first
}
