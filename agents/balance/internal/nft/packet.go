package nft

import (
	"encoding/binary"
	"net/netip"
	"strings"

	"github.com/google/nftables/expr"
	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/agents/balance/internal/table"
)

// Hook is a place in the kernel at which chains see packets.
type Hook uint32

// The hooks.
const (
	Prerouting Hook = unix.NF_INET_PRE_ROUTING
	Input      Hook = unix.NF_INET_LOCAL_IN
	Forward    Hook = unix.NF_INET_FORWARD
	Output     Hook = unix.NF_INET_LOCAL_OUT
)

// Values of the kernel's headers that x/sys lacks.
const (
	statusReplied, statusAssured, statusConfirmed = 1 << 1, 1 << 2, 1 << 3
	ctSource4, ctTarget4, ctSource6, ctTarget6    = 19, 20, 21, 22 // NFT_CT_SRC_IP and so on
	fibPresent                                    = 1 << 5         // NFTA_FIB_F_PRESENT
)

// Link is a network interface. The zero value is none.
type Link struct {
	Index int    // -1: not known
	Name  string // a "?" stands for an unknown rest
}

// Ends are the source and the destination of one direction of a connection.
type Ends struct{ From, To netip.AddrPort }

// Packet is an imagined packet at a hook, after the translation of its destination and before that of its source.
type Packet struct {
	Hook            Hook
	Protocol        table.Protocol
	SYN, ACK        bool
	In, Out         Link
	Original, Reply Ends // of its connection, as tracked
	New             bool // it is the first that this node sees of the connection
	IsReply         bool
	Excessive       bool // its sender is over every limit
	IsLocal         func(netip.Addr) bool

	untracked, untranslated bool // it has yet to come to these steps of prerouting
}

func (p *Packet) ends() Ends {
	switch {
	case p.untranslated:
		return p.Original
	case p.IsReply:
		return Ends{p.Reply.From, p.Original.From}
	}
	return Ends{p.Original.From, p.Reply.From}
}

func (p *Packet) family() byte {
	if p.Original.From.Addr().Is4() {
		return unix.NFPROTO_IPV4
	}
	return unix.NFPROTO_IPV6
}

func (p *Packet) state() uint32 {
	switch {
	case p.untracked:
		return expr.CtStateBitINVALID
	case p.New:
		return expr.CtStateBitNEW
	}
	return expr.CtStateBitESTABLISHED
}

func (p *Packet) status() (bits uint32) {
	if p.Reply.From != p.Original.To && !p.untranslated {
		bits |= statusDNAT
	}
	if p.Reply.To != p.Original.From {
		bits |= statusSNAT
	}
	if !p.New {
		bits |= statusReplied | statusAssured | statusConfirmed
	}
	return bits
}

func (p *Packet) addressType(a netip.Addr) uint32 {
	if p.IsLocal(a) {
		return unix.RTN_LOCAL
	}
	return unix.RTN_UNICAST
}

// octets are bytes of which some may be unknown.
type octets []int16

const unknown = -1

func known(data ...byte) octets {
	out := make(octets, len(data))
	for i, b := range data {
		out[i] = int16(b)
	}
	return out
}

func unknowns(n int) octets {
	out := make(octets, n)
	out.forget()
	return out
}

func (o octets) forget() {
	for i := range o {
		o[i] = unknown
	}
}

func word(n uint32) octets        { return known(binary.NativeEndian.AppendUint32(nil, n)...) }
func bigEndian(n uint16) octets   { return known(byte(n>>8), byte(n)) }
func address(a netip.Addr) octets { return known(a.AsSlice()...) }

func (l Link) index() octets {
	if l.Index < 0 {
		return unknowns(4)
	}
	return word(uint32(l.Index))
}

func (l Link) name() octets {
	begin, _, open := strings.Cut(l.Name, "?")
	out := make(octets, unix.IFNAMSIZ)
	if open {
		out = unknowns(unix.IFNAMSIZ)
	}
	copy(out, known([]byte(begin)...))
	return out
}

// header is a part of a header.
func (p *Packet) header(base, offset, length uint32) octets {
	e, all := p.ends(), unknowns(int(offset+length)+40)
	from, to, protocol := address(e.From.Addr()), address(e.To.Addr()), int16(p.Protocol.Number())
	switch {
	case base == unix.NFT_PAYLOAD_NETWORK_HEADER && len(from) == 4:
		all[0], all[6], all[7], all[9] = 0x45, 0x40, 0, protocol // no options, no fragment
		copy(all[12:], append(from, to...))
	case base == unix.NFT_PAYLOAD_NETWORK_HEADER:
		all[6] = protocol
		copy(all[8:], append(from, to...))
	case base == unix.NFT_PAYLOAD_TRANSPORT_HEADER:
		copy(all, append(bigEndian(e.From.Port()), bigEndian(e.To.Port())...))
		if p.Protocol == table.TCP {
			all[tcpFlagsOffset] = int16(p.flags())
		}
	}
	return all[offset : offset+length]
}

func (p *Packet) flags() (bits byte) {
	if p.SYN {
		bits |= tcpSYN
	}
	if p.ACK {
		bits |= tcpACK
	}
	return bits
}

// meta is what the expression of that name loads, or nil if that is not known.
func (p *Packet) meta(key uint32) octets {
	switch key {
	case unix.NFT_META_NFPROTO:
		return known(p.family())
	case unix.NFT_META_L4PROTO:
		return known(p.Protocol.Number())
	case unix.NFT_META_PROTOCOL:
		return bigEndian(map[byte]uint16{unix.NFPROTO_IPV4: unix.ETH_P_IP, unix.NFPROTO_IPV6: unix.ETH_P_IPV6}[p.family()])
	case unix.NFT_META_PKTTYPE:
		return known(unix.PACKET_HOST)
	case unix.NFT_META_IIF:
		return p.In.index()
	case unix.NFT_META_OIF:
		return p.Out.index()
	case unix.NFT_META_IIFNAME:
		return p.In.name()
	case unix.NFT_META_OIFNAME:
		return p.Out.name()
	}
	return nil
}

// tracked is the same for "ct".
func (p *Packet) tracked(s step) octets {
	e := p.Original
	if direction := nested(s.attributes, unix.NFTA_CT_DIRECTION); len(direction) > 0 && direction[0] != 0 {
		e = p.Reply
	}
	switch key := s.number(unix.NFTA_CT_KEY); {
	case key == unix.NFT_CT_STATE:
		return word(p.state())
	case p.untracked:
	case key == unix.NFT_CT_STATUS:
		return word(p.status())
	case key == unix.NFT_CT_DIRECTION && p.IsReply:
		return known(1)
	case key == unix.NFT_CT_DIRECTION:
		return known(0)
	case key == unix.NFT_CT_L3PROTOCOL:
		return known(p.family())
	case key == unix.NFT_CT_PROTOCOL:
		return known(p.Protocol.Number())
	case key == unix.NFT_CT_SRC, key == ctSource4, key == ctSource6:
		return append(address(e.From.Addr()), make(octets, 16)...)[:widthOf(key, e.From.Addr())]
	case key == unix.NFT_CT_DST, key == ctTarget4, key == ctTarget6:
		return append(address(e.To.Addr()), make(octets, 16)...)[:widthOf(key, e.To.Addr())]
	case key == unix.NFT_CT_PROTO_SRC:
		return bigEndian(e.From.Port())
	case key == unix.NFT_CT_PROTO_DST:
		return bigEndian(e.To.Port())
	}
	return nil
}

// widthOf is that of an address which "ct" loads. A key for the other family matches nothing.
func widthOf(key uint32, a netip.Addr) int {
	if (key == ctSource4 || key == ctTarget4) && a.Is6() || (key == ctSource6 || key == ctTarget6) && a.Is4() {
		return 0
	}
	return a.BitLen() / 8
}

// routed is the same for "fib". A packet arrives on the link that leads back to its source.
func (p *Packet) routed(s step) octets {
	flags, result := s.number(unix.NFTA_FIB_FLAGS), s.number(unix.NFTA_FIB_RESULT)
	ofSource := flags&unix.NFTA_FIB_F_SADDR != 0
	switch {
	case result == unix.NFT_FIB_RESULT_ADDRTYPE && ofSource:
		return word(p.addressType(p.ends().From.Addr()))
	case result == unix.NFT_FIB_RESULT_ADDRTYPE:
		return word(p.addressType(p.ends().To.Addr()))
	case !ofSource || p.Hook == Output:
		return nil
	case flags&fibPresent != 0:
		return known(1)
	case result == unix.NFT_FIB_RESULT_OIF:
		return p.In.index()
	}
	return p.In.name()
}

func (s step) isMark() bool {
	return s.name == "meta" && s.number(unix.NFTA_META_KEY) == unix.NFT_META_MARK || s.name == "ct" && s.number(unix.NFTA_CT_KEY) == unix.NFT_CT_MARK
}

func (s step) setsMark() bool {
	return s.isMark() && !s.has(unix.NFTA_META_DREG) || s.name == "target" && strings.HasSuffix(s.text(unix.NFTA_TARGET_NAME), "MARK")
}

func (s step) loadsSource() bool {
	key, offset := s.number(unix.NFTA_CT_KEY), s.number(unix.NFTA_PAYLOAD_OFFSET)
	return s.name == "ct" && (key == unix.NFT_CT_SRC || key == ctSource4 || key == ctSource6) ||
		s.name == "payload" && s.number(unix.NFTA_PAYLOAD_BASE) == unix.NFT_PAYLOAD_NETWORK_HEADER && (offset == 12 || offset == 8)
}
