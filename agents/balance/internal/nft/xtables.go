package nft

import (
	"encoding/binary"
	"slices"
	"strings"

	"golang.org/x/sys/unix"
)

// iptables, and so Docker and ufw, put some of their extensions into nftables as they are: a name, a revision and a
// structure of the kernel's headers.

// target is the verdict of such a rule.
func (t *tracer) target(s step) verdict {
	name, info := s.text(unix.NFTA_TARGET_NAME), nested(s.attributes, unix.NFTA_TARGET_INFO)
	switch {
	case name == "REJECT":
		return stop(Dropped)
	case name == "NOTRACK", name == "CT" && len(info) >= 2 && binary.NativeEndian.Uint16(info)&(1|2) != 0: // XT_CT_NOTRACK, or its alias
		return t.notrack()
	case strings.HasSuffix(name, "MARK"), slices.Contains([]string{"LOG", "NFLOG", "TRACE", "TCPMSS", "CT", "CHECKSUM", "DSCP", "TOS", "SET"}, name):
		return verdict{}
	}
	return t.anything()
}

// extension reports whether the packet may match.
func (t *tracer) extension(s step) bool {
	name, revision, info := s.text(unix.NFTA_MATCH_NAME), s.number(unix.NFTA_MATCH_REV), nested(s.attributes, unix.NFTA_MATCH_INFO)
	info = slices.Concat(info, make([]byte, max(0, 160-len(info))))
	field := func(at int) uint16 { return binary.NativeEndian.Uint16(info[at:]) }
	e := t.ends()
	within := func(port uint16, at int) bool { return field(at) <= port && port <= field(at+2) }
	ports := func(inverted byte) bool {
		return within(e.From.Port(), 0) != (inverted&1 != 0) && within(e.To.Port(), 4) != (inverted&2 != 0)
	}
	switch {
	case name == "comment":
		return true
	case name == "rt", name == "frag": // it has no such header
		return false
	case name == "limit":
		return !t.Excessive
	case name == "udp": // struct xt_udp
		return ports(info[8])
	case name == "tcp" && info[8] == 0: // struct xt_tcp, without an option
		return ports(info[11]) && (t.flags()&info[9] == info[10]) != (info[11]&4 != 0)
	case name == "multiport" && revision == 1: // struct xt_multiport_v1
		found := false
		for i := 0; i < min(int(info[1]), 15); i++ {
			first := field(2 + 2*i)
			i += int(min(info[32+i], 1)) // a range
			has := func(port uint16) bool { return first <= port && port <= field(2+2*i) }
			found = found || info[0] != 1 && has(e.From.Port()) || info[0] != 0 && has(e.To.Port())
		}
		return found != (info[47] != 0)
	case name == "addrtype" && revision == 1: // struct xt_addrtype_info_v1
		inverted := binary.NativeEndian.Uint32(info[4:])
		return (field(0) == 0 || (field(0)>>t.addressType(e.From.Addr())&1 != 0) != (inverted&1 != 0)) &&
			(field(2) == 0 || (field(2)>>t.addressType(e.To.Addr())&1 != 0) != (inverted&2 != 0))
	case name == "conntrack" && revision == 3:
		return t.conntrack(info)
	}
	return t.maybe()
}

// conntrack is the match of that name. info is a struct xt_conntrack_mtinfo3.
func (t *tracer) conntrack(info []byte) bool {
	const state, protocol, originalTarget, originalPort, stateAlias = 1 << 0, 1 << 1, 1 << 3, 1 << 9, 1 << 13
	field := func(at int) uint16 { return binary.NativeEndian.Uint16(info[at:]) }
	asked, inverted, to := field(146)&^stateAlias, field(148), t.Original.To
	inNetwork := true
	for i, b := range to.Addr().AsSlice() {
		inNetwork = inNetwork && (b^info[32+i])&info[48+i] == 0
	}
	for flag, holds := range map[uint16]bool{
		state:          field(150)&uint16(t.state()|t.status()&(statusSNAT|statusDNAT)<<2) != 0,
		protocol:       field(136) == uint16(t.Protocol.Number()),
		originalTarget: inNetwork,
		originalPort:   field(140) <= to.Port() && to.Port() <= field(156),
	} {
		if asked&flag != 0 && holds == (inverted&flag != 0) {
			return false
		}
	}
	return asked&^(state|protocol|originalTarget|originalPort) == 0 || t.maybe()
}
