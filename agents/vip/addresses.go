package vip

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/vishvananda/netlink"
	"github.com/vishvananda/netlink/nl"
	"golang.org/x/sys/unix"
)

// tables reads the kernel's table for an agent that holds many addresses. The kernel can only
// give out all IPv4 addresses at once, so to look at each of a thousand would take a million
// entries. They are read once, and then kept as the kernel's news say.
//
// Invariant: the result was true at some moment after the call began. The kernel notifies all sockets of an IPv4 address
// before it answers the process that changed it (rtmsg_ifa() under the lock of the change in net/ipv4/devinet.c), and
// each call reads all notifications first. Links and IPv6 addresses may be changed or announced later, so they are read
// again each time.
type tables struct {
	mu   sync.Mutex
	open bool
	news int // a socket that hears of IPv4 addresses
	buf  []byte

	known bool                // ipv4 is in step with the news
	ipv4  map[int]*addressSet // by interface

	reader linkReader
	links  []iface
	asked  time.Time // when links were asked for
}

// read returns all interfaces, in the order of their index, with the addresses of ip's family. Of IPv4 those are
// only what [addressSet.around] gives.
func (t *tables) read(ip netip.Addr) ([]iface, error) {
	began := time.Now()
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.asked.Before(began) { // else somebody has asked since, while we waited
		asked := time.Now()
		links, err := t.reader.read()
		if err != nil {
			return nil, err
		}
		t.links, t.asked = links, asked
	}
	table := slices.Clone(t.links)
	if ip.Is6() {
		addrs, err := readAddresses(netlink.FAMILY_V6)
		if err != nil {
			return nil, err
		}
		for i := range table {
			table[i].addrs = addrs[table[i].index]
		}
		return table, nil
	}
	t.listen()
	if !t.known {
		addrs, err := readAddresses(netlink.FAMILY_V4)
		if err != nil {
			return nil, err
		}
		t.ipv4, t.known = map[int]*addressSet{}, t.open
		for index, list := range addrs {
			for _, a := range list {
				t.of(index).put(a)
			}
		}
	}
	for i := range table {
		if set := t.ipv4[table[i].index]; set != nil {
			table[i].addrs = set.around(ip)
		}
	}
	return table, nil
}

// listen reads all pending notifications. The socket has no other reader and is not in Go's poller, so a notification
// wakes no goroutine.
func (t *tables) listen() {
	if !t.open {
		t.known = false
		fd, err := unix.Socket(unix.AF_NETLINK, unix.SOCK_RAW|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, unix.NETLINK_ROUTE)
		if err != nil {
			return // the addresses are read each time
		}
		if err := unix.Bind(fd, &unix.SockaddrNetlink{Family: unix.AF_NETLINK, Groups: unix.RTMGRP_IPV4_IFADDR}); err != nil {
			unix.Close(fd)
			return
		}
		t.news, t.open, t.buf = fd, true, make([]byte, 1<<16)
		return
	}
	for {
		n, from, err := unix.Recvfrom(t.news, t.buf, unix.MSG_DONTWAIT)
		switch {
		case errors.Is(err, unix.EAGAIN):
			return
		case errors.Is(err, unix.EINTR):
			continue
		case errors.Is(err, unix.ENOBUFS): // some were lost
			t.known = false
			continue
		case err != nil:
			t.close()
			return
		}
		if k, ok := from.(*unix.SockaddrNetlink); !ok || k.Pid != nl.PidKernel || !t.known {
			continue
		}
		msgs, err := syscall.ParseNetlinkMessage(t.buf[:n])
		t.known = err == nil
		for _, m := range msgs {
			t.known = t.known && t.take(m.Header.Type, m.Data)
		}
	}
}

// take applies one notification to the addresses. It returns false if it does not understand it; then all addresses are
// read again.
func (t *tables) take(kind uint16, data []byte) bool {
	if len(data) < unix.SizeofIfAddrmsg {
		return false
	}
	msg := nl.DeserializeIfAddrmsg(data)
	attrs, err := nl.ParseRouteAttr(data[unix.SizeofIfAddrmsg:])
	if err != nil || msg.Family != unix.AF_INET {
		return false
	}
	var local, peer netip.Addr
	a := address{flags: int(msg.Flags)}
	for _, attr := range attrs {
		switch attr.Attr.Type {
		case unix.IFA_LOCAL:
			local, _ = netip.AddrFromSlice(attr.Value)
		case unix.IFA_ADDRESS:
			peer, _ = netip.AddrFromSlice(attr.Value)
		case unix.IFA_FLAGS:
			if len(attr.Value) < 4 {
				return false
			}
			a.flags = int(nl.NativeEndian().Uint32(attr.Value))
		}
	}
	if !local.Is4() || !peer.Is4() {
		return false
	}
	a.prefix = netip.PrefixFrom(local, int(msg.Prefixlen))
	if peer != local { // the length is that of the other side's network
		a.prefix, a.peer = netip.PrefixFrom(local, local.BitLen()), netip.PrefixFrom(peer, int(msg.Prefixlen))
	}
	if kind == unix.RTM_DELADDR {
		t.of(int(msg.Index)).remove(a)
	} else if kind == unix.RTM_NEWADDR {
		t.of(int(msg.Index)).put(a)
	}
	if len(t.ipv4[int(msg.Index)].entries) == 0 { // interfaces come and go
		delete(t.ipv4, int(msg.Index))
	}
	return true
}

func (t *tables) of(index int) *addressSet {
	if t.ipv4[index] == nil {
		t.ipv4[index] = &addressSet{}
	}
	return t.ipv4[index]
}

func (t *tables) close() {
	if t.open {
		unix.Close(t.news)
	}
	t.open, t.known = false, false
}

// Close ends the subscription.
func (t *tables) Close() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.close()
	t.reader.close()
}

// readAddresses reads the addresses of a family, by interface. A dump that was disturbed by a
// change is repeated.
func readAddresses(family int) (map[int][]address, error) {
	addrs, err := undisturbed(func() ([]netlink.Addr, error) { return netlink.AddrList(nil, family) })
	if err != nil {
		return nil, fmt.Errorf("cannot read the kernel's address table: %w", err)
	}
	out := map[int][]address{}
	for _, a := range addrs {
		if p, ok := prefixOf(a.IPNet); ok {
			peer, _ := prefixOf(a.Peer)
			out[a.LinkIndex] = append(out[a.LinkIndex], address{prefix: p, peer: peer, flags: a.Flags})
		}
	}
	return out, nil
}

func undisturbed[T any](dump func() (T, error)) (out T, err error) {
	for range 10 {
		if out, err = dump(); !errors.Is(err, netlink.ErrDumpInterrupted) {
			break
		}
	}
	return out, err
}
