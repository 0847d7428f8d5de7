// Package ownaddress checks whether this machine has an IP address.
package ownaddress

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"os"
	"slices"
	"strings"

	"golang.org/x/sys/unix"
)

// Missing takes addresses as IP:PORT, and returns the IP of each one that this machine does not have.
func Missing(addresses []string) (ips []string) {
	for _, text := range addresses {
		if at, err := netip.ParseAddrPort(text); err == nil && !Has(at.Addr()) {
			ips = append(ips, at.Addr().String())
		}
	}
	return ips
}

// Has reports whether this machine has an address. It tries a bind first, which is quick among thousands of
// addresses. Then it looks at the interfaces, since a tentative IPv6 address cannot be bound.
func Has(ip netip.Addr) bool {
	return canBind(ip) || slices.Contains(All(), ip.WithZone("").Unmap())
}

func canBind(ip netip.Addr) bool {
	if bindsAnything(ip) {
		return ip.IsLoopback()
	}
	var config net.ListenConfig
	socket, err := config.ListenPacket(context.Background(), "udp", netip.AddrPortFrom(ip, 0).String())
	if err != nil {
		return !errors.Is(err, unix.EADDRNOTAVAIL) // another error says nothing about the address
	}
	_ = socket.Close() // nothing was sent
	return true
}

// bindsAnything says whether the kernel lets programs bind addresses that the machine
// does not have (ip_nonlocal_bind in the kernel's ip-sysctl documentation), as load
// balancers want it.
func bindsAnything(ip netip.Addr) bool {
	family := "ipv6"
	if ip.Unmap().Is4() {
		family = "ipv4"
	}
	value, err := os.ReadFile("/proc/sys/net/" + family + "/ip_nonlocal_bind")
	return err == nil && strings.TrimSpace(string(value)) == "1"
}

// All returns the addresses of the network interfaces.
func All() []netip.Addr {
	list, err := net.InterfaceAddrs()
	if err != nil {
		return nil // then a bind is all that can be known
	}
	var out []netip.Addr
	for _, a := range list {
		if prefix, err := netip.ParsePrefix(a.String()); err == nil {
			out = append(out, prefix.Addr().Unmap())
		}
	}
	return out
}
