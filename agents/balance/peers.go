package balance

import (
	"fmt"
	"net/netip"
	"slices"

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
		harm := "new connections from other nodes, so the cluster will break if a second node also drops them"
		if slices.ContainsFunc(o.passages[untranslated], func(p passage) bool { return p.listen.Protocol == table.UDP }) {
			harm = "heartbeats from other nodes, so this node will be fenced if no other link works"
		}
		text := fmt.Sprintf("%s drops %s: add %s %s", cause, harm, o.remedies(), where)
		out = append(out, Objection{Text: text, Certain: true, OfCluster: true})
	}
	for _, o := range unanswered {
		cause, where := o.cause()
		text := fmt.Sprintf("%s drops the answers to this node's connections to other nodes: add %s %s", cause, o.remedies(), where)
		out = append(out, Objection{Text: text, Certain: true, OfCluster: true})
	}
	return out
}

// CutOff reports whether this node's firewall drops the heartbeats from a peer, or to it, on each of these links.
func CutOff(links []Peer) bool {
	return dropsOnAll(links, func(peer Peer) []nft.Packet {
		in, out := nft.Ends{From: peer.Remote, To: peer.Own}, nft.Ends{From: peer.Own, To: peer.Remote}
		return []nft.Packet{{Protocol: table.UDP, Original: in, Reply: out}}
	})
}

// StreamsCutOff is [CutOff] for the open TCP connections with a peer, whichever side has made them.
func StreamsCutOff(links []Peer) bool {
	return dropsOnAll(links, func(peer Peer) []nft.Packet {
		from := netip.AddrPortFrom(peer.Remote.Addr(), unnamed(peer.Own.Addr()).Port())
		theirs := nft.Packet{Protocol: table.TCP, ACK: true, Original: nft.Ends{From: from, To: peer.Own}, Reply: nft.Ends{From: peer.Own, To: from}}
		return []nft.Packet{theirs, answerOf(peer, theirs)}
	})
}

// dropsOnAll reports whether on each link the firewall drops one of the packets that arrive, or the answer to it.
func dropsOnAll(links []Peer, arriving func(Peer) []nft.Packet) bool {
	rules, err := (&nft.Kernel{}).Ruleset()
	if err != nil || len(links) == 0 {
		return false
	}
	l, err := readLayout()
	return err == nil && !slices.ContainsFunc(links, func(peer Peer) bool {
		link := l.linkTo(Site{}, peer.Remote.Addr())
		var packets []nft.Packet
		for _, heard := range arriving(peer) {
			heard.Hook, heard.In, heard.IsLocal = nft.Input, link, l.has
			routed, sent := heard, heard
			routed.Hook = nft.Prerouting
			sent.Hook, sent.IsReply, sent.In, sent.Out = nft.Output, !heard.IsReply, nft.Link{}, link
			packets = append(packets, routed, heard, sent)
		}
		return l.has(peer.Remote.Addr()) || !slices.ContainsFunc(packets, func(p nft.Packet) bool { return rules.Trace(p).Outcome == nft.Dropped })
	})
}

// answerOf is the peer's answer to a connection that this node makes. It arrives where the peer's own first packet does.
func answerOf(peer Peer, first nft.Packet) nft.Packet {
	from := netip.AddrPortFrom(peer.Own.Addr(), unnamed(peer.Own.Addr()).Port())
	first.ACK, first.New, first.IsReply = true, false, true
	first.Original, first.Reply = nft.Ends{From: from, To: peer.Remote}, nft.Ends{From: peer.Remote, To: from}
	return first
}
