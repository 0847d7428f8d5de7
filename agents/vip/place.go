package vip

import (
	"fmt"
	"net/netip"
	"strings"
)

// place is where the address belongs.
type place struct {
	iface     iface
	prefix    int
	connected bool // the interface has a route to that network without us
}

// isNetwork says whether an address is the first one of its IPv4 network there.
func (p place) isNetwork(ip netip.Addr) bool {
	return ip.Is4() && p.prefix < 31 && netip.PrefixFrom(ip, p.prefix).Masked().Addr() == ip
}

// found is an entry of our address in the table.
type found struct {
	iface iface
	entry address
}

// holders are the interfaces that have the address now. With no interface
// configured that is any but the loopback one.
func (c config) holders(table []iface) []found {
	var all []found
	for _, i := range table {
		if c.iface != "" && i.name != c.iface || c.iface == "" && i.loopback() {
			continue
		}
		for _, a := range i.addrs {
			if a.prefix.Addr() == c.ip {
				all = append(all, found{i, a})
			}
		}
	}
	return all
}

// elsewhere names an interface other than the configured one that has the address.
func (c config) elsewhere(table []iface) string {
	for _, f := range (config{ip: c.ip}).holders(table) {
		if c.iface != "" && f.iface.name != c.iface {
			return f.iface.name
		}
	}
	return ""
}

// locate decides where the address belongs: the configured interface, else the
// one with the narrowest connected network that contains it, the first of them
// by index.
func (c config) locate(table []iface) (place, error) {
	var best place
	width := -1
	for _, i := range table {
		if c.iface != "" && i.name != c.iface || c.iface == "" && (i.loopback() || i.virtual()) {
			continue
		}
		if net, ok := c.network(i); ok && net.Bits() > width {
			best, width = place{iface: i, prefix: net.Bits(), connected: true}, net.Bits()
		} else if c.iface != "" && width < 0 {
			best = place{iface: i, prefix: c.ip.BitLen()}
		}
	}
	if best.iface.index == 0 {
		return best, c.nowhere(table)
	}
	if c.prefix >= 0 && c.prefix != best.prefix {
		best.prefix, best.connected = c.prefix, false
	}
	return best, nil
}

// network is the narrowest network of an interface that contains the address,
// from an address other than ours.
func (c config) network(i iface) (netip.Prefix, bool) {
	var best netip.Prefix
	ok := false
	for _, a := range i.addrs {
		if a.prefix.Addr() == c.ip || a.prefix.IsSingleIP() || !a.prefix.Masked().Contains(c.ip) {
			continue
		}
		if a.prefix.Addr().IsLinkLocalUnicast() && c.iface == "" {
			continue // fe80::/64 is on every interface
		}
		if !ok || a.prefix.Bits() > best.Bits() {
			best, ok = a.prefix, true
		}
	}
	return best, ok
}

// belongs names the interface with the network of the address, where another one is configured.
// An address that stands alone may be anywhere.
func (c config) belongs(table []iface) string {
	if i := indexOf(table, c.iface); c.prefix == c.ip.BitLen() || i >= 0 && table[i].loopback() {
		return ""
	}
	return c.otherHome(table)
}

// otherHome is the interface with the network of the address, unless the configured one has that too.
func (c config) otherHome(table []iface) string {
	c.prefix = -1
	if c.iface == "" || c.ip.IsLinkLocalUnicast() {
		return ""
	}
	for _, i := range table {
		if i.name != c.iface {
			continue
		}
		if _, ok := c.network(i); ok {
			return ""
		}
	}
	there, err := config{ip: c.ip, prefix: -1}.locate(table)
	if err != nil {
		return ""
	}
	return there.iface.name
}

func (c config) nowhere(table []iface) error {
	if home := c.otherHome(table); home != "" { // a similar name may be the wrong link
		return fmt.Errorf("parameter interface: there is no %s on this node (it has %s); did you mean %q?", c.iface, strings.Join(names(table), ", "), home)
	}
	if c.iface != "" {
		return fmt.Errorf("parameter interface: %w", noInterface(table, c.iface))
	}
	return fmt.Errorf("parameter ip: no interface of this node has an address in the network of %s; correct the address, or set the parameter interface (one of %s)", c.ip, strings.Join(names(table), ", "))
}
