package nft

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"

	"github.com/vishvananda/netlink"
	"github.com/vishvananda/netlink/nl"
	"github.com/vishvananda/netns"
	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/agents/balance/internal/table"
)

// flow is a tracked connection of a virtual server.
type flow struct {
	protocol                table.Protocol
	client, virtual, server netip.AddrPort
	open                    bool // not yet closed by both ends
}

func (f flow) translated() bool { return f.server != f.virtual }

// flowOf interprets an entry of connection tracking. If the director first saw a packet of the
// server, the entry's two directions are swapped.
func flowOf(t table.Table, entry *netlink.ConntrackFlow) (flow, bool) {
	f := flow{protocol: table.UDP, open: true}
	switch entry.Forward.Protocol {
	case unix.IPPROTO_UDP:
	case unix.IPPROTO_TCP:
		f.protocol = table.TCP
		if info, ok := entry.ProtoInfo.(*netlink.ProtoInfoTCP); ok {
			f.open = info.State != nl.TCP_CONNTRACK_TIME_WAIT && info.State != nl.TCP_CONNTRACK_CLOSE
		}
	default:
		return f, false
	}
	for _, way := range [][2]*netlink.IPTuple{{&entry.Forward, &entry.Reverse}, {&entry.Reverse, &entry.Forward}} {
		f.client, f.virtual, f.server = endpoint(way[0].SrcIP, way[0].SrcPort), endpoint(way[0].DstIP, way[0].DstPort), endpoint(way[1].SrcIP, way[1].SrcPort)
		if f.virtual.Addr() == t.Address && t.Listens(f.protocol, f.virtual.Port()) {
			return f, true
		}
	}
	// A server's packet may have passed while this node had no table. Its entry would keep the
	// connection from being translated now. The last turn of the loop has set f.server to its source.
	f.virtual = f.server
	return f, t.Return == table.Route && f.protocol == table.TCP && f.server == endpoint(entry.Reverse.DstIP, entry.Reverse.DstPort) &&
		slices.ContainsFunc(t.Targets, func(target table.Target) bool {
			return table.Serves(target.Address, f.server) && (target.Address.Port() != 0 || t.Listens(table.TCP, f.server.Port()))
		})
}

func endpoint(ip net.IP, port uint16) netip.AddrPort {
	address, _ := netip.AddrFromSlice(ip)
	return netip.AddrPortFrom(address.Unmap(), port)
}

// visitor is called for each flow of a table, and says whether to delete it.
type visitor struct {
	table table.Table
	visit func(flow) bool
}

// MatchConntrackFlow implements [netlink.CustomConntrackFilter].
func (v visitor) MatchConntrackFlow(entry *netlink.ConntrackFlow) bool {
	f, ours := flowOf(v.table, entry)
	return ours && v.visit(f)
}

// forget deletes the table's flows for which match is true.
func (k *Kernel) forget(t table.Table, match func(flow) bool) error {
	namespace := netns.None()
	if k.Namespace != 0 {
		namespace = netns.NsHandle(k.Namespace)
	}
	h, err := netlink.NewHandleAt(namespace, unix.NETLINK_NETFILTER)
	if err == nil {
		defer h.Close()
		_, err = h.ConntrackDeleteFilters(netlink.ConntrackTable, netlink.InetFamily(newBuilder(t).family), visitor{t, match})
	}
	if err != nil && !errors.Is(err, netlink.ErrDumpInterrupted) {
		return fmt.Errorf("%w: %w", table.ErrTracking, err)
	}
	return nil
}

// Connections counts the open connections by the address and port at which they reach their server.
func (k *Kernel) Connections(t table.Table) (map[netip.AddrPort]int, error) {
	counts := map[netip.AddrPort]int{}
	return counts, k.forget(t, func(f flow) bool {
		if f.open && f.translated() {
			counts[f.server]++
		}
		return false
	})
}

// Cut ends the connections of servers that have no slots any more. The next datagram of a UDP
// client goes to another server, and a TCP client gets a reset.
func (k *Kernel) Cut(t table.Table, cuts []table.Cut) error {
	var waiting []flow
	err := k.forget(t, func(f flow) bool {
		cut := f.translated() && slices.ContainsFunc(cuts, func(c table.Cut) bool {
			return table.Serves(c.Server, f.server) && (!c.OnlyUDP || f.protocol == table.UDP)
		})
		if cut && f.open && f.protocol == table.TCP {
			waiting = append(waiting, f)
		}
		return cut
	})
	if err != nil || len(waiting) == 0 {
		return err
	}
	return k.provokeResets(t.Address, waiting)
}
