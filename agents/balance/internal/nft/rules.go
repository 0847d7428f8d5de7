package nft

import (
	"fmt"
	"slices"

	"github.com/google/nftables"
	"github.com/google/nftables/binaryutil"
	"github.com/google/nftables/expr"
	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/agents/balance/internal/table"
)

// seed is fixed, or the kernel would pick its own and directors would disagree.
const seed = 0x686f6c64

// Values of the kernel's headers that x/sys lacks.
const (
	statusSNAT      = 1 << 4 // IPS_SRC_NAT
	statusDNAT      = 1 << 5 // IPS_DST_NAT
	tcpFlagsOffset  = 13
	tcpSYN, tcpACK  = 0x02, 0x10
	portOffset      = 0 // of the source port; the destination follows
	destinationPort = 2
)

// rule is one rule. Its comment names everything that the rule depends on, so rules with equal
// comments are equal.
type rule struct {
	comment string
	exprs   []expr.Any
}

// chain is a chain, without its table, and its rules.
type chain struct {
	nftables.Chain
	rules []rule
}

func hooked(name string, kind nftables.ChainType, hook *nftables.ChainHook, priority nftables.ChainPriority, rules []rule) chain {
	return chain{nftables.Chain{Name: name, Type: kind, Hooknum: hook, Priority: &priority}, rules}
}

// builder makes the rules of one table.
type builder struct {
	table.Table
	family         byte
	source, target uint32 // offsets of the addresses in the IP header
	width          uint32 // of an address
}

func newBuilder(t table.Table) builder {
	if t.Address.Is4() {
		return builder{Table: t, family: unix.NFPROTO_IPV4, source: 12, target: 16, width: 4}
	}
	return builder{Table: t, family: unix.NFPROTO_IPV6, source: 8, target: 24, width: 16}
}

// chains come before the usual NAT priorities, so that a firewall's general rules do not take our
// connections.
func (b builder) chains() []chain {
	var enter, leave, refuse []rule
	for _, l := range b.Listen {
		enter = append(enter, b.rule("balance", l, b.addressedTo(l), []expr.Any{&expr.Verdict{Kind: expr.VerdictJump, Chain: "choose"}}))
		leave = append(leave, b.wayBack(l)...)
		refuse = append(refuse, b.refusal(l)...)
	}
	choose := []rule{b.choice(slotsMap, 0), b.choice(hostsMap, 0)}
	if b.Return == table.Route {
		choose = append([]rule{b.formerChoice(slotsMap), b.formerChoice(hostsMap)}, choose...)
	}
	return []chain{
		{nftables.Chain{Name: "choose"}, choose},
		hooked("prerouting", nftables.ChainTypeNAT, nftables.ChainHookPrerouting, *nftables.ChainPriorityNATDest-1, enter),
		hooked("output", nftables.ChainTypeNAT, nftables.ChainHookOutput, *nftables.ChainPriorityNATDest-1, enter),
		hooked("postrouting", nftables.ChainTypeNAT, nftables.ChainHookPostrouting, *nftables.ChainPriorityNATSource-1, leave),
		hooked("input", nftables.ChainTypeFilter, nftables.ChainHookInput, *nftables.ChainPriorityFilter-2, refuse),
	}
}

func (b builder) rule(what string, l table.Listen, parts ...[]expr.Any) rule {
	return rule{fmt.Sprintf("%s %s %s", what, b.Address, l), slices.Concat(parts...)}
}

// choice translates the destination by one of the two maps. A slot is in at most one of them.
// Its key is its number plus the offset.
func (b builder) choice(set string, offset int) rule {
	exprs := append(b.isFamily(), header(expr.PayloadBaseNetworkHeader, b.source, b.width, unix.NFT_REG_2))
	key, length := "address", b.width
	if !b.Sticky {
		exprs = append(exprs, header(expr.PayloadBaseTransportHeader, portOffset, 2, unix.NFT_REG32_04+b.width/4))
		key, length = "address and port", b.width+4
	}
	nat := &expr.NAT{Type: expr.NATTypeDestNAT, Family: uint32(b.family), RegAddrMin: unix.NFT_REG_1}
	if set == slotsMap {
		nat.RegProtoMin = b.afterAddress()
	}
	return rule{fmt.Sprintf("hash of the client's %s into %d %s", key, b.SlotCount(), set), append(exprs,
		&expr.Hash{SourceRegister: unix.NFT_REG_2, DestRegister: unix.NFT_REG_1, Length: length, Modulus: uint32(b.SlotCount()), Seed: seed, Offset: uint32(offset)},
		&expr.Lookup{SourceRegister: unix.NFT_REG_1, DestRegister: unix.NFT_REG_1, IsDestRegSet: true, SetName: set},
		nat)}
}

// formerChoice is the choice for a TCP connection that began with an earlier director.
func (b builder) formerChoice(set string) rule {
	r := b.choice(set, b.SlotCount())
	return rule{"adopt by " + r.comment, slices.Concat(b.isProtocol(table.Listen{Protocol: table.TCP}), isMidstream(), r.exprs)}
}

// isMidstream matches a TCP segment with ACK and without SYN.
func isMidstream() []expr.Any {
	return []expr.Any{
		header(expr.PayloadBaseTransportHeader, tcpFlagsOffset, 1, unix.NFT_REG_1),
		&expr.Bitwise{SourceRegister: unix.NFT_REG_1, DestRegister: unix.NFT_REG_1, Len: 1, Mask: []byte{tcpSYN | tcpACK}, Xor: []byte{0}},
		equals([]byte{tcpACK}),
	}
}

// wayBack makes the answers of servers reach the client from the virtual address.
func (b builder) wayBack(l table.Listen) []rule {
	if b.Return == table.Masquerade {
		return []rule{b.rule("masquerade", l, b.isProtocol(l), b.beganAt(l), []expr.Any{&expr.Masq{}})}
	}
	if l.Protocol != table.TCP {
		return nil
	}
	// A new director may first see a connection in a packet of the server. Untranslated, that packet
	// would make the client send a reset. So it gets the virtual address as its source.
	midstream := slices.Concat(b.isProtocol(l), isMidstream(), isForwarded())
	server := header(expr.PayloadBaseNetworkHeader, b.source, b.width, unix.NFT_REG_1)
	virtual := &expr.Immediate{Register: unix.NFT_REG_1, Data: b.Address.AsSlice()}
	rules := []rule{b.rule("adopt on the same port", l, midstream, []expr.Any{
		header(expr.PayloadBaseTransportHeader, portOffset, 2, unix.NFT_REG_1), within(l),
		server, &expr.Lookup{SourceRegister: unix.NFT_REG_1, SetName: serverHostsSet},
		virtual, &expr.NAT{Type: expr.NATTypeSourceNAT, Family: uint32(b.family), RegAddrMin: unix.NFT_REG_1},
	})}
	// If several ports lead to one port of a server, its packet does not tell which the client used.
	other := func(o table.Listen) bool { return o.Protocol == table.TCP && o != l }
	if l.First != l.Last || slices.ContainsFunc(b.Listen, other) {
		return rules
	}
	return append(rules, b.rule("adopt", l, midstream, []expr.Any{
		server, header(expr.PayloadBaseTransportHeader, portOffset, 2, b.afterAddress()),
		&expr.Lookup{SourceRegister: unix.NFT_REG_1, SetName: serversSet},
		virtual, &expr.Immediate{Register: unix.NFT_REG_2, Data: binaryutil.BigEndian.PutUint16(l.First)},
		&expr.NAT{Type: expr.NATTypeSourceNAT, Family: uint32(b.family), RegAddrMin: unix.NFT_REG_1, RegProtoMin: unix.NFT_REG_2},
	}))
}

// refusal handles packets that were not translated. A new connection found no server, and must not
// reach a program on the director instead. A packet that connection tracking finds invalid is
// dropped, because the director's reset would end a healthy connection.
func (b builder) refusal(l table.Listen) []rule {
	reject := &expr.Reject{Type: unix.NFT_REJECT_TCP_RST}
	if l.Protocol == table.UDP {
		reject = &expr.Reject{Type: unix.NFT_REJECT_ICMPX_UNREACH, Code: unix.NFT_REJECT_ICMPX_PORT_UNREACH}
	}
	return []rule{
		b.rule("no server for", l, b.addressedTo(l), hasBits(expr.CtKeySTATE, expr.CtStateBitNEW), []expr.Any{reject}),
		b.dropping("invalid for", l, expr.CtStateBitINVALID),
	}
}

func (b builder) dropping(what string, l table.Listen, states uint32) rule {
	return b.rule(what, l, b.addressedTo(l), hasBits(expr.CtKeySTATE, states), []expr.Any{&expr.Verdict{Kind: expr.VerdictDrop}})
}

func (b builder) addressedTo(l table.Listen) []expr.Any {
	return append(b.isProtocol(l),
		header(expr.PayloadBaseNetworkHeader, b.target, b.width, unix.NFT_REG_1), equals(b.Address.AsSlice()),
		header(expr.PayloadBaseTransportHeader, destinationPort, 2, unix.NFT_REG_1), within(l))
}

// beganAt matches a connection that was translated from these ports of the virtual address.
func (b builder) beganAt(l table.Listen) []expr.Any {
	return append(hasBits(expr.CtKeySTATUS, statusDNAT),
		&expr.Ct{Key: expr.CtKeyDST, Register: unix.NFT_REG_1}, equals(b.Address.AsSlice()),
		&expr.Ct{Key: expr.CtKeyPROTODST, Register: unix.NFT_REG_1}, within(l))
}

func (b builder) isFamily() []expr.Any {
	return []expr.Any{&expr.Meta{Key: expr.MetaKeyNFPROTO, Register: unix.NFT_REG_1}, equals([]byte{b.family})}
}

func (b builder) isProtocol(l table.Listen) []expr.Any {
	return append(b.isFamily(), &expr.Meta{Key: expr.MetaKeyL4PROTO, Register: unix.NFT_REG_1}, equals([]byte{l.Protocol.Number()}))
}

// afterAddress is the register that follows an address in the first register.
func (b builder) afterAddress() uint32 { return unix.NFT_REG32_00 + b.width/4 }

func header(base expr.PayloadBase, offset, length, register uint32) expr.Any {
	return &expr.Payload{Base: base, Offset: offset, Len: length, DestRegister: register}
}

func equals(data []byte) expr.Any {
	return &expr.Cmp{Op: expr.CmpOpEq, Register: unix.NFT_REG_1, Data: data}
}

func within(l table.Listen) expr.Any {
	first, last := binaryutil.BigEndian.PutUint16(l.First), binaryutil.BigEndian.PutUint16(l.Last)
	if l.First == l.Last {
		return equals(first)
	}
	return &expr.Range{Op: expr.CmpOpEq, Register: unix.NFT_REG_1, FromData: first, ToData: last}
}

// hasBits matches if the connection's state or status has one of the bits.
func hasBits(key expr.CtKey, bits uint32) []expr.Any {
	none := make([]byte, 4)
	return []expr.Any{
		&expr.Ct{Key: key, Register: unix.NFT_REG_1},
		&expr.Bitwise{SourceRegister: unix.NFT_REG_1, DestRegister: unix.NFT_REG_1, Len: 4, Mask: binaryutil.NativeEndian.PutUint32(bits), Xor: none},
		&expr.Cmp{Op: expr.CmpOpNeq, Register: unix.NFT_REG_1, Data: none},
	}
}
