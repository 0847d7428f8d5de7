package vip

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"strings"

	"github.com/vishvananda/netlink"
	"github.com/vishvananda/netlink/nl"
	"golang.org/x/sys/unix"
)

// iface is one network interface and its addresses.
type iface struct {
	index int
	name  string
	mac   net.HardwareAddr
	flags uint32 // IFF_…
	addrs []address
}

// address is one entry of the kernel's table.
type address struct {
	prefix netip.Prefix // with the host part
	peer   netip.Prefix // of an IPv4 address for one neighbour; else not valid
	flags  int          // IFA_F_…
}

// up says that the interface could pass traffic: it is enabled and has a carrier.
func (i iface) up() bool { return i.flags&unix.IFF_UP != 0 && i.flags&unix.IFF_LOWER_UP != 0 }

func (i iface) loopback() bool { return i.flags&unix.IFF_LOOPBACK != 0 }

// virtual says that the interface is the macvlan of some address.
func (i iface) virtual() bool { return strings.HasPrefix(i.name, macvlanPrefix) }

// speaks says that neighbours are found by ARP or neighbour discovery here.
func (i iface) speaks() bool {
	return i.flags&(unix.IFF_NOARP|unix.IFF_LOOPBACK|unix.IFF_POINTOPOINT) == 0 && len(i.mac) == 6
}

// mute says that there are neighbours which we cannot tell anything: we only
// speak Ethernet, and not InfiniBand with its longer addresses.
func (i iface) mute() bool {
	return i.flags&(unix.IFF_NOARP|unix.IFF_LOOPBACK|unix.IFF_POINTOPOINT) == 0 && len(i.mac) > 6
}

func prefixOf(n *net.IPNet) (netip.Prefix, bool) {
	if n == nil {
		return netip.Prefix{}, false
	}
	ip, ok := netip.AddrFromSlice(n.IP)
	ones, bits := n.Mask.Size()
	if !ok || bits == 0 {
		return netip.Prefix{}, false
	}
	return netip.PrefixFrom(ip.Unmap(), ones), true
}

// protocol marks the routes, rules and addresses that we added (IFA_PROTO, Linux 5.18 and later; older
// kernels ignore it), as shown by "ip -d addr". It is 'H'.
const (
	ifaProto = 11
	protocol = 0x48
)

// addAddress puts the address on its place. One that is there already is fine.
//
// The route to its network: an IPv4 address that comes second brings none. When
// the host's own address goes, ours becomes the first, and must bring the route
// then, or the host has none even when its address is back; so it has no
// IFA_F_NOPREFIXROUTE (fib_add_ifaddr() in net/ipv4/fib_frontend.c). IPv6 knows
// no such order. There the flag keeps the kernel from adding a second route, and
// the first one stays for as long as any address of the network does. A macvlan
// leaves the route to the interface below it, so that the host's traffic stays there.
func addAddress(p place, ip netip.Addr, label string, deprecated bool) error {
	flags := uint32(0)
	if ip.Is6() {
		flags |= unix.IFA_F_NODAD // we have looked for duplicates ourselves
	}
	if p.connected && (ip.Is6() || p.iface.virtual()) {
		flags |= unix.IFA_F_NOPREFIXROUTE
	}
	req := nl.NewNetlinkRequest(unix.RTM_NEWADDR, unix.NLM_F_CREATE|unix.NLM_F_EXCL|unix.NLM_F_ACK)
	addressMessage(req, p.iface.index, netip.PrefixFrom(ip, p.prefix))
	if ip.Is4() && p.prefix < 31 {
		req.AddData(nl.NewRtAttr(unix.IFA_BROADCAST, broadcast(netip.PrefixFrom(ip, p.prefix))))
	}
	if label != "" {
		req.AddData(nl.NewRtAttr(unix.IFA_LABEL, nl.ZeroTerminated(label)))
	}
	if deprecated { // valid for ever, and preferred for no time
		lifetimes := nl.IfaCacheInfo{IfaCacheinfo: unix.IfaCacheinfo{Valid: ^uint32(0)}}
		req.AddData(nl.NewRtAttr(unix.IFA_CACHEINFO, lifetimes.Serialize()))
	}
	req.AddData(nl.NewRtAttr(unix.IFA_FLAGS, nl.Uint32Attr(flags)))
	req.AddData(nl.NewRtAttr(ifaProto, []byte{protocol}))
	_, err := req.Execute(unix.NETLINK_ROUTE, 0)
	if errors.Is(err, unix.EEXIST) {
		return nil
	}
	return explainAdd(err, p, ip)
}

// delAddress takes an entry away. One that is not there is fine.
func delAddress(index int, p netip.Prefix) error {
	req := nl.NewNetlinkRequest(unix.RTM_DELADDR, unix.NLM_F_ACK)
	addressMessage(req, index, p)
	_, err := req.Execute(unix.NETLINK_ROUTE, 0)
	if errors.Is(err, unix.EADDRNOTAVAIL) || errors.Is(err, unix.ENODEV) {
		return nil
	}
	return err
}

// forgetNeighbour drops what this node has learnt of an earlier holder of an address that is about to go.
//
// Clients send here until the next holder has announced itself. A node that forwards would pass their packets
// to that earlier holder, and get them back, until it tells the client "time exceeded". Without the entry
// they wait in the kernel for the next holder.
func forgetNeighbour(index int, ip netip.Addr) {
	_ = netlink.NeighDel(&netlink.Neigh{LinkIndex: index, IP: ip.AsSlice()}) // mostly there is none
}

func addressMessage(req *nl.NetlinkRequest, index int, p netip.Prefix) {
	family := unix.AF_INET
	if p.Addr().Is6() {
		family = unix.AF_INET6
	}
	msg := nl.NewIfAddrmsg(family)
	msg.Index, msg.Prefixlen = uint32(index), uint8(p.Bits())
	req.AddData(msg)
	req.AddData(nl.NewRtAttr(unix.IFA_LOCAL, p.Addr().AsSlice()))
	req.AddData(nl.NewRtAttr(unix.IFA_ADDRESS, p.Addr().AsSlice()))
}

// broadcast is the last address of an IPv4 network.
func broadcast(p netip.Prefix) []byte {
	b := p.Addr().As4()
	mask := net.CIDRMask(p.Bits(), 32)
	for i := range b {
		b[i] |= ^mask[i]
	}
	return b[:]
}

// explainAdd puts the errors that an administrator can cure into words.
func explainAdd(err error, p place, ip netip.Addr) error {
	name := p.iface.name
	switch {
	case err == nil:
		return nil
	case errors.Is(err, unix.EPERM):
		return fmt.Errorf("not allowed to add %s to %s: the daemon needs CAP_NET_ADMIN", ip, name)
	case errors.Is(err, unix.EACCES) && ip.Is6():
		return fmt.Errorf("cannot add %s to %s: IPv6 is disabled there; see sysctl net.ipv6.conf.%s.disable_ipv6", ip, name, name)
	}
	return fmt.Errorf("cannot add %s/%d to %s: %w", ip, p.prefix, name, err)
}
