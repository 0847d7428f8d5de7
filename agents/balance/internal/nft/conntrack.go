package nft

import (
	"encoding/binary"
	"errors"
	"fmt"
	"net/netip"
	"slices"

	"github.com/vishvananda/netlink"
	"github.com/vishvananda/netlink/nl"
	"github.com/vishvananda/netns"
	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/agents/balance/internal/table"
)

// entry is what we need of an entry of connection tracking.
type entry struct {
	protocol        byte
	original, reply tuple
	closed          bool // by both ends, or by a reset
	opening         bool // the first packet of TCP has had no answer
	halfOpen        bool // it has, and the client has not confirmed that
	status          uint32
}

type tuple struct{ from, to netip.AddrPort }

// selection chooses entries by the bits of their status. The zero value chooses all.
type selection struct{ bits, mask uint32 }

const attributeStatusMask = 26 // CTA_STATUS_MASK

// attributes have the kernel do the choosing, since Linux 5.15. An older one ignores them.
func (s selection) attributes() []byte {
	if s.mask == 0 {
		return nil
	}
	return slices.Concat(nl.NewRtAttr(nl.CTA_STATUS, nl.BEUint32Attr(s.bits)).Serialize(), nl.NewRtAttr(attributeStatusMask, nl.BEUint32Attr(s.mask)).Serialize())
}

// sweep shows the selected connections of a family to match, and deletes those for which it is true.
//
// A director may track a million connections. The library would hold them all in memory and decode
// every field, so they are decoded here as they arrive.
func (k *Kernel) sweep(family byte, which selection, match func(entry) bool) error {
	namespace := netns.None()
	if k.Namespace != 0 {
		namespace = netns.NsHandle(k.Namespace)
	}
	socket, err := nl.GetNetlinkSocketAt(namespace, netns.None(), unix.NETLINK_NETFILTER)
	if err != nil {
		return fmt.Errorf("%w: %w", table.ErrTracking, err)
	}
	defer socket.Close()
	sockets := map[int]*nl.SocketHandle{unix.NETLINK_NETFILTER: {Socket: socket}}
	request := func(kind, flags int, data []byte) *nl.NetlinkRequest {
		r := nl.NewNetlinkRequest(unix.NFNL_SUBSYS_CTNETLINK<<8|kind, flags)
		r.Sockets, r.RawData = sockets, data
		return r
	}
	var matched [][]byte
	dump := request(nl.IPCTNL_MSG_CT_GET, unix.NLM_F_DUMP, append([]byte{family, 0, 0, 0}, which.attributes()...))
	err = dump.ExecuteIter(unix.NETLINK_NETFILTER, 0, func(m []byte) bool {
		if e := decodeEntry(m[min(headerSize, len(m)):]); e.status&which.mask == which.bits && match(e) {
			matched = append(matched, slices.Clone(m))
		}
		return true
	})
	if errors.Is(err, netlink.ErrDumpInterrupted) { // connections come and go
		err = nil
	}
	for i := 0; err == nil && i < len(matched); i++ {
		if _, err = request(nl.IPCTNL_MSG_CT_DELETE, unix.NLM_F_ACK, matched[i]).Execute(unix.NETLINK_NETFILTER, 0); errors.Is(err, unix.ENOENT) {
			err = nil
		}
	}
	if err != nil {
		return fmt.Errorf("%w: %w", table.ErrTracking, err)
	}
	return nil
}

func decodeEntry(data []byte) (e entry) {
	e.original, e.protocol = decodeTuple(nested(data, nl.CTA_TUPLE_ORIG))
	e.reply, _ = decodeTuple(nested(data, nl.CTA_TUPLE_REPLY))
	if status := nested(data, nl.CTA_STATUS); len(status) == 4 {
		e.status = binary.BigEndian.Uint32(status)
	}
	if state := nested(data, nl.CTA_PROTOINFO, nl.CTA_PROTOINFO_TCP, nl.CTA_PROTOINFO_TCP_STATE); len(state) == 1 {
		e.closed = state[0] == nl.TCP_CONNTRACK_TIME_WAIT || state[0] == nl.TCP_CONNTRACK_CLOSE
		e.opening = state[0] == nl.TCP_CONNTRACK_SYN_SENT
		e.halfOpen = state[0] == nl.TCP_CONNTRACK_SYN_RECV
	}
	return e
}

func decodeTuple(data []byte) (t tuple, protocol byte) {
	addresses, ports := nested(data, nl.CTA_TUPLE_IP), nested(data, nl.CTA_TUPLE_PROTO)
	end := func(v4, v6, port uint16) netip.AddrPort {
		address, ok := netip.AddrFromSlice(nested(addresses, v4))
		if !ok {
			address, _ = netip.AddrFromSlice(nested(addresses, v6))
		}
		if number := nested(ports, port); len(number) == 2 {
			return netip.AddrPortFrom(address, binary.BigEndian.Uint16(number))
		}
		return netip.AddrPort{}
	}
	if number := nested(ports, nl.CTA_PROTO_NUM); len(number) == 1 {
		protocol = number[0]
	}
	return tuple{end(nl.CTA_IP_V4_SRC, nl.CTA_IP_V6_SRC, nl.CTA_PROTO_SRC_PORT), end(nl.CTA_IP_V4_DST, nl.CTA_IP_V6_DST, nl.CTA_PROTO_DST_PORT)}, protocol
}

// nested follows a path of netlink attributes and returns the last one's value, or nil.
func nested(data []byte, path ...uint16) []byte {
	for len(path) > 0 {
		if len(data) < unix.NLA_HDRLEN {
			return nil
		}
		length, kind := int(binary.NativeEndian.Uint16(data)), binary.NativeEndian.Uint16(data[2:])&nl.NLA_TYPE_MASK
		switch {
		case length < unix.NLA_HDRLEN || length > len(data):
			return nil
		case kind == path[0]:
			data, path = data[unix.NLA_HDRLEN:length], path[1:]
		default:
			data = data[min((length+unix.NLA_ALIGNTO-1)&-unix.NLA_ALIGNTO, len(data)):]
		}
	}
	return data
}
