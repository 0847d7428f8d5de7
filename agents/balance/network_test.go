package balance

import (
	"fmt"
	"net"
	"net/netip"
	"os"
	"testing"

	"github.com/vishvananda/netlink"
	"github.com/vishvananda/netns"
	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/internal/thread"
)

// machine is a network namespace, with a thread that works in it.
type machine struct {
	t         *testing.T
	namespace netns.NsHandle
	work      chan func()
}

// newMachine makes a namespace, or uses the process's own.
func newMachine(t *testing.T, own bool) *machine {
	m := &machine{t: t, work: make(chan func())}
	thread.Go(func() {
		for f := range m.work {
			f()
		}
	})
	t.Cleanup(func() { close(m.work); m.namespace.Close() })
	m.must(func() (err error) {
		if own {
			m.namespace, err = netns.Get()
		} else {
			m.namespace, err = netns.New()
		}
		return err
	})
	m.must(func() error { return netlink.LinkSetUp(&netlink.Device{LinkAttrs: netlink.LinkAttrs{Name: "lo"}}) })
	m.set("ipv6/conf/default/accept_dad", "0")
	return m
}

func (m *machine) do(f func() error) error {
	done := make(chan error)
	m.work <- func() { done <- f() }
	return <-done
}

func (m *machine) must(f func() error) {
	m.t.Helper()
	must(m.t, m.do(f))
}

func (m *machine) set(setting, value string) {
	m.t.Helper()
	m.must(func() error { return os.WriteFile("/proc/sys/net/"+setting, []byte(value), 0) })
}

func (m *machine) link(name string) (link netlink.Link) {
	m.t.Helper()
	m.must(func() (err error) { link, err = netlink.LinkByName(name); return err })
	return link
}

func (m *machine) listen(a netip.Addr, port uint16) (l net.Listener) {
	m.t.Helper()
	m.must(func() (err error) { l, err = net.Listen("tcp", netip.AddrPortFrom(a, port).String()); return err })
	m.t.Cleanup(func() { l.Close() })
	return l
}

// address adds or deletes an address on the link "out" or "in".
func (m *machine) address(change func(netlink.Link, *netlink.Addr) error, link string, a netip.Addr) {
	m.t.Helper()
	l, mask := m.link(link), net.CIDRMask(a.BitLen()-8, a.BitLen())
	m.must(func() error {
		return change(l, &netlink.Addr{IPNet: &net.IPNet{IP: a.AsSlice(), Mask: mask}, Flags: unix.IFA_F_NODAD})
	})
}

// network has two directors between a client and a machine with the servers' addresses.
//
//	client ── out ── directors[0], the test's own namespace ── in ── servers
//	             └── directors[1] ───────────────────────────┘
type network struct {
	t               *testing.T
	ipv6            bool
	client, servers *machine
	hub             *machine // has the two bridges
	directors       [2]*machine
	virtual         netip.Addr
	gateway         netip.Addr // the servers' way back; it moves with the virtual address
}

func newNetwork(t *testing.T, ipv6 bool) *network {
	needsNamespace(t)
	n := &network{t: t, ipv6: ipv6, client: newMachine(t, false), servers: newMachine(t, false)}
	n.directors = [2]*machine{newMachine(t, true), newMachine(t, false)}
	n.virtual, n.gateway = n.ip("out", 100), n.ip("in", 100)
	n.hub = newMachine(t, false)
	for _, name := range []string{"out", "in"} {
		n.hub.must(func() error {
			return netlink.LinkAdd(&netlink.Bridge{LinkAttrs: netlink.LinkAttrs{Name: name, Flags: net.FlagUp}, MulticastSnooping: new(false)})
		})
	}
	n.plug(n.client, "out", 9)
	n.plug(n.servers, "in", 9)
	for i, d := range n.directors {
		n.plug(d, "out", 1+i)
		n.plug(d, "in", 1+i)
		d.set("ipv4/ip_forward", "1")
		d.set("ipv6/conf/all/forwarding", "1")
	}
	n.servers.must(func() error { return netlink.RouteAdd(&netlink.Route{Gw: n.gateway.AsSlice()}) })
	n.float(0)
	return n
}

func (n *network) ip(side string, host int) netip.Addr {
	subnet := map[string]int{"out": 0, "in": 1}[side]
	if n.ipv6 {
		return netip.MustParseAddr(fmt.Sprintf("fd0%d::%x", subnet, host))
	}
	return netip.MustParseAddr(fmt.Sprintf("10.0.%d.%d", subnet, host))
}

func (n *network) plug(m *machine, side string, host int) {
	bridge := n.hub.link(side)
	port := &netlink.Veth{
		LinkAttrs: netlink.LinkAttrs{Name: fmt.Sprint(side, host), Flags: net.FlagUp, MasterIndex: bridge.Attrs().Index},
		PeerName:  side, PeerNamespace: netlink.NsFd(m.namespace),
	}
	n.hub.must(func() error { return netlink.LinkAdd(port) })
	link := m.link(side)
	if m == n.directors[0] { // the other namespaces vanish
		n.t.Cleanup(func() { m.must(func() error { return netlink.LinkDel(link) }) })
	}
	m.must(func() error { return netlink.LinkSetUp(link) })
	m.address(netlink.AddrAdd, side, n.ip(side, host))
}

// float gives a director the floating addresses, and tells the neighbours as an announcement would.
func (n *network) float(director int) {
	for side, neighbour := range map[string]*machine{"out": n.client, "in": n.servers} {
		d := n.directors[director]
		d.address(netlink.AddrAdd, side, n.ip(side, 100))
		entry := &netlink.Neigh{
			LinkIndex: neighbour.link(side).Attrs().Index, State: netlink.NUD_PERMANENT,
			IP: n.ip(side, 100).AsSlice(), HardwareAddr: d.link(side).Attrs().HardwareAddr,
		}
		neighbour.must(func() error { return netlink.NeighSet(entry) })
	}
}

// sink takes the floating addresses away from a director.
func (n *network) sink(director int) {
	n.directors[director].address(netlink.AddrDel, "out", n.virtual)
	n.directors[director].address(netlink.AddrDel, "in", n.gateway)
}
