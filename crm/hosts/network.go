package hosts

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"sync"

	"github.com/google/nftables"
	"github.com/vishvananda/netlink"
	"github.com/vishvananda/netns"
	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/internal/thread"
)

// Client is the name of the machine that asks from outside.
const Client = "client"

// clientNumber is the client's place at the switch.
const clientNumber = 190

// network is the switch: a namespace with one bridge per link, and the client.
type network struct {
	links  int
	space  netns.NsHandle
	nl     *netlink.Handle
	client netns.NsHandle

	mu      sync.Mutex // of the bridges' firewall
	fw      *nftables.Conn
	cuts    []Cut
	numbers map[string]int // of the hosts, by name
}

// hostMAC is the hardware address of host number n on a link.
func hostMAC(link, n int) net.HardwareAddr {
	return net.HardwareAddr{2, 0, 0x77, byte(link), 0, byte(n)}
}

// portName is the switch's end of the cable of host number n.
func portName(n, link int) string { return fmt.Sprintf("port%d-%d", n, link) }

func bridgeName(link int) string { return fmt.Sprintf("link%d", link) }

// newSpace makes a network namespace that lives as long as its descriptor or a
// process in it.
func newSpace() (netns.NsHandle, error) {
	type answer struct {
		ns  netns.NsHandle
		err error
	}
	ch := make(chan answer)
	thread.Go(func() {
		ns, err := netns.New()
		if err == nil {
			err = loopbackUp(ns)
		}
		ch <- answer{ns, err}
	})
	a := <-ch
	if a.err != nil {
		return netns.None(), fmt.Errorf("cannot create a network namespace: %w", a.err)
	}
	return a.ns, nil
}

func loopbackUp(ns netns.NsHandle) error {
	nl, err := netlink.NewHandleAt(ns, unix.NETLINK_ROUTE)
	if err != nil {
		return err
	}
	defer nl.Close()
	lo, err := nl.LinkByName("lo")
	if err != nil {
		return err
	}
	return nl.LinkSetUp(lo)
}

func newNetwork(links int, client *host) (n *network, err error) {
	n = &network{links: links, numbers: map[string]int{}, client: netns.None(), space: netns.None()}
	defer func() {
		if err != nil {
			err = errors.Join(err, n.close())
		}
	}()
	if n.space, err = newSpace(); err != nil {
		return n, err
	}
	if n.nl, err = netlink.NewHandleAt(n.space, unix.NETLINK_ROUTE); err != nil {
		return n, err
	}
	for link := range links {
		attrs := netlink.NewLinkAttrs()
		attrs.Name = bridgeName(link)
		if err := n.nl.LinkAdd(&netlink.Bridge{LinkAttrs: attrs, MulticastSnooping: new(false)}); err != nil {
			return n, fmt.Errorf("cannot create the bridge for link %d: %w", link, orModule(err, "bridge"))
		}
		bridge, err := n.nl.LinkByName(attrs.Name)
		if err != nil {
			return n, err
		}
		if err := n.nl.LinkSetUp(bridge); err != nil {
			return n, err
		}
	}
	if n.fw, err = nftables.New(nftables.WithNetNSFd(int(n.space))); err != nil {
		return n, err
	}
	if err := n.setCuts(nil); err != nil { // so that a kernel that can not cut says so at once
		return n, err
	}
	if n.client, err = newSpace(); err != nil {
		return n, err
	}
	return n, n.connect(client, n.client)
}

// connect gives a host's namespace an interface on each link.
func (n *network) connect(h *host, ns netns.NsHandle) error {
	inside, err := netlink.NewHandleAt(ns, unix.NETLINK_ROUTE)
	if err != nil {
		return err
	}
	defer inside.Close()
	n.mu.Lock()
	n.numbers[h.name] = h.number
	n.mu.Unlock()
	for link := range n.links {
		if err := n.plug(h, link, ns, inside); err != nil {
			return fmt.Errorf("cannot connect %s to link %d: %w", h.name, link, err)
		}
	}
	return nil
}

func (n *network) plug(h *host, link int, ns netns.NsHandle, inside *netlink.Handle) error {
	bridge, err := n.nl.LinkByName(bridgeName(link))
	if err != nil {
		return err
	}
	attrs := netlink.NewLinkAttrs()
	attrs.Name, attrs.MasterIndex = portName(h.number, link), bridge.Attrs().Index
	cable := &netlink.Veth{
		LinkAttrs: attrs, PeerName: h.lab.cfg.interfaceName(link),
		PeerHardwareAddr: hostMAC(link, h.number), PeerNamespace: netlink.NsFd(int(ns)),
	}
	if err := n.nl.LinkAdd(cable); err != nil {
		return orModule(err, "veth")
	}
	eth, err := inside.LinkByName(cable.PeerName)
	if err != nil {
		return err
	}
	for _, a := range h.addresses[link] {
		address := &netlink.Addr{IPNet: &net.IPNet{IP: a.Addr().AsSlice(), Mask: net.CIDRMask(a.Bits(), a.Addr().BitLen())}}
		if a.Addr().Is6() {
			address.Flags = unix.IFA_F_NODAD // nobody else has it, and the host needs it at once
		}
		if err := inside.AddrAdd(eth, address); err != nil {
			return err
		}
	}
	if err := inside.LinkSetUp(eth); err != nil {
		return err
	}
	return n.setPort(h.number, link, true)
}

// clientSpace is another handle of the client's namespace, which outlives the
// host in it.
func (n *network) clientSpace() (netns.NsHandle, error) {
	fd, err := unix.FcntlInt(uintptr(n.client), unix.F_DUPFD_CLOEXEC, 0)
	if err != nil {
		return netns.None(), err
	}
	return netns.NsHandle(fd), nil
}

// setPort switches a port on or off.
func (n *network) setPort(number, link int, up bool) error {
	port, err := n.nl.LinkByName(portName(number, link))
	if err != nil {
		return err
	}
	if up {
		return n.nl.LinkSetUp(port)
	}
	return n.nl.LinkSetDown(port)
}

// unplug removes a host's cables.
func (n *network) unplug(number int) error {
	var errs []error
	for link := range n.links {
		port, err := n.nl.LinkByName(portName(number, link))
		if err != nil {
			continue // it went with the namespace at its other end
		}
		if err := n.nl.LinkDel(port); err != nil && !errors.Is(err, unix.ENODEV) {
			errs = append(errs, err)
		}
	}
	return errors.Join(errs...)
}

func (n *network) close() error {
	var errs []error
	if n.nl != nil {
		n.nl.Close()
	}
	for _, ns := range []*netns.NsHandle{&n.client, &n.space} {
		if ns.IsOpen() {
			errs = append(errs, ns.Close())
		}
	}
	return errors.Join(errs...)
}

// LoopbackAddress is an address, with a port, for a daemon that is to run on this
// machine itself. It is free for TCP and UDP, and stays so until the daemon starts: each
// has a loopback address of its own, from which no other process connects to anything.
// On 127.0.0.1 any outgoing connection may take the port meanwhile.
func LoopbackAddress() (string, error) {
	part := func() byte { return byte(1 + rand.IntN(254)) }
	for range 50 {
		l, err := net.Listen("tcp4", net.IPv4(127, part(), part(), part()).String()+":0")
		if err != nil {
			return "", err
		}
		address := l.Addr().String()
		u, err := net.ListenPacket("udp4", address)
		if cerr := l.Close(); cerr != nil {
			return "", cerr
		}
		if err == nil {
			return address, u.Close()
		}
	}
	return "", errors.New("no port is free for both UDP and TCP")
}
