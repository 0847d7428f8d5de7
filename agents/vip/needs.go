package vip

import (
	"bytes"
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/internal/outcome"
	"github.com/holdfast-ha/holdfast/agents/internal/params"
	"github.com/holdfast-ha/holdfast/internal/lists"
)

// validateMAC refuses a virtual MAC that cannot be on the interface, or is a real one.
func (c config) validateMAC(s spot) agents.Result {
	if c.mac == nil || s.iface.name == "" {
		return outcome.OK()
	}
	const advice = "; choose an unused MAC, such as 00:00:5e:00:01:33"
	const taken = "parameter mac: %s is the MAC of this node's %s"
	var r agents.Result
	switch at := slices.IndexFunc(s.table, func(i iface) bool { return !i.virtual() && bytes.Equal(i.mac, c.mac) }); {
	case !s.iface.speaks():
		r = outcome.Of(agents.ErrInstalled, "parameter mac: %s is not an Ethernet interface, and cannot have a virtual MAC", s.iface.name)
	case bytes.Equal(s.iface.mac, c.mac): // on any other node it would take this one's traffic
		return outcome.Of(agents.ErrConfigured, taken+advice, c.mac, s.iface.name)
	case at >= 0:
		r = outcome.Of(agents.ErrInstalled, taken+advice, c.mac, s.table[at].name)
		r.Taken = fmt.Sprintf(taken, c.mac, s.table[at].name)
	default:
		return outcome.OK()
	}
	r.Lasting = true
	return r
}

// validateNeeds looks for what the tracked interfaces, routes and rules need of this node. An
// earlier resource may bring an interface or a network, so the lack of one is not lasting.
func (c config) validateNeeds(s spot, paths func() []path) agents.Result {
	for _, name := range c.tracked {
		if err := c.needInterface(s.table, name); err != nil {
			return outcome.Of(agents.ErrInstalled, "parameter track-interfaces: %v", err)
		}
	}
	if len(c.routing) == 0 || s.iface.name == "" {
		return outcome.OK()
	}
	routes, err := undisturbed(func() ([]netlink.Route, error) {
		return netlink.RouteListFiltered(netlink.FAMILY_ALL, &netlink.Route{}, netlink.RT_FILTER_TABLE)
	})
	if err != nil {
		return outcome.Of(agents.ErrGeneric, "cannot read the kernel's routes: %v", err)
	}
	addrs, err := undisturbed(func() ([]netlink.Addr, error) { return netlink.AddrList(nil, netlink.FAMILY_ALL) })
	if err != nil {
		return outcome.Of(agents.ErrGeneric, "cannot read the kernel's addresses: %v", err)
	}
	node := &surroundings{spot: s, cfg: c, addrs: addrs, routes: routes, networks: c.networks(s, addrs, routes), paths: paths()}
	for _, entry := range c.routing {
		switch r := entry.(type) {
		case route:
			if err := node.take(r); err != nil {
				return outcome.Of(agents.ErrInstalled, "parameter routes: %q: %v", r.text, err)
			}
		case rule:
			if err := cmp.Or(c.needInterface(s.table, r.iif), c.needInterface(s.table, r.oif)); err != nil {
				return outcome.Of(agents.ErrInstalled, "parameter rules: %q: %v", r.text, err)
			}
		}
	}
	return outcome.OK()
}

// needInterface fails for a name that the node will not have when the address starts.
func (c config) needInterface(table []iface, name string) error {
	if name == "" || indexOf(table, name) >= 0 || c.mac != nil && name == c.macvlan() {
		return nil
	}
	return noInterface(table, name)
}

func noInterface(table []iface, name string) error {
	all := names(table)
	return fmt.Errorf("there is no %s on this node (it has %s)%s", name, strings.Join(all, ", "), params.Meant(name, all))
}

func names(table []iface) []string {
	return lists.Map(table, func(i iface) string { return i.name })
}

// connected is a network that an interface reaches without a gateway.
type connected struct {
	network netip.Prefix
	dev     string
}

// networks are those that the node has once the address is there.
func (c config) networks(s spot, addrs []netlink.Addr, routes []netlink.Route) []connected {
	prefix := s.prefix
	if c.prefix >= 0 {
		prefix = c.prefix
	}
	all := []connected{{netip.PrefixFrom(c.ip, prefix), s.iface.name}}
	for _, i := range s.table {
		for _, a := range i.addrs {
			all = append(all, connected{a.prefix, i.name}, connected{a.peer, i.name})
		}
		for _, a := range addrs { // the table leaves out other IPv4 addresses that stand alone
			if own, _ := prefixOf(a.IPNet); a.LinkIndex == i.index && c.ip.Is4() && own.Addr().Is4() && own.IsSingleIP() && own.Addr() != c.ip {
				peer, _ := prefixOf(a.Peer)
				all = append(all, connected{own, i.name}, connected{peer, i.name})
			}
		}
		for _, k := range routes {
			source, _ := netip.AddrFromSlice(k.Src)
			if k.LinkIndex != i.index || k.Type != unix.RTN_UNICAST || k.Gw != nil || source.Unmap() == c.ip {
				continue
			}
			all = append(all, connected{destination(k), i.name})
		}
	}
	return all
}

// surroundings are what the routes of an address find on this node, one after the other.
type surroundings struct {
	spot
	cfg      config
	addrs    []netlink.Addr // of both families, which the table is not
	routes   []netlink.Route
	networks []connected
	paths    []path
}

// take says why the kernel or a start would refuse a route. One without a gateway counts for those after it.
func (n *surroundings) take(r route) error {
	if err := n.cfg.needInterface(n.table, r.dev); err != nil {
		return err
	}
	if n.cfg.mac != nil && r.dev == n.cfg.macvlan() {
		r.dev = n.iface.name
	}
	switch {
	case r.src.IsValid() && !n.has(r.src):
		return fmt.Errorf("src %s is not an address of this node", r.src)
	case r.via.Is6() && !r.via.IsLinkLocalUnicast() && n.has(r.via):
		return fmt.Errorf("the gateway %s is an address of this node", r.via)
	case r.via.IsValid() && !n.reaches(r):
		return fmt.Errorf("the gateway %s is not in any network of %s; correct it, or add onlink", r.via, cmp.Or(r.dev, "this node"))
	case r.family == unix.AF_INET6 && slices.ContainsFunc(n.routes, r.collides):
		return fmt.Errorf("this node already has a route to that destination with the metric %d; use another metric", r.metric)
	case r.kind == unix.RTN_UNICAST && !r.via.IsValid():
		n.networks = append(n.networks, connected{cmp.Or(r.to, r.everywhere()), cmp.Or(r.dev, n.iface.name)})
	default:
		if i := slices.IndexFunc(n.paths, func(p path) bool { return n.diverts(r, p) }); i >= 0 {
			return fmt.Errorf("the route would divert cluster traffic destined for the node at %s; make it more specific", n.paths[i].to)
		}
	}
	return nil
}

// diverts reports whether a route with a gateway, or one that discards, would certainly take the place of a path.
// What other tables and rules do is left to the start.
func (n *surroundings) diverts(r route, p path) bool {
	to := cmp.Or(r.to, r.everywhere())
	if r.table != unix.RT_TABLE_MAIN || !to.Contains(p.to) || r.via.IsValid() && p.gateway.Equal(r.via.AsSlice()) {
		return false
	}
	mayWin := func(network netip.Prefix, table, metric int) bool {
		return network.Contains(p.to) && (table != r.table || network.Bits() > to.Bits() || network == to && metric < r.metric)
	}
	return !slices.ContainsFunc(n.routes, func(k netlink.Route) bool { return mayWin(destination(k), k.Table, k.Priority) }) &&
		!slices.ContainsFunc(n.cfg.routing, func(entry routing) bool {
			own, ok := entry.(route)
			return ok && mayWin(cmp.Or(own.to, own.everywhere()), own.table, own.metric)
		})
}

func destination(k netlink.Route) netip.Prefix {
	if network, err := netip.ParsePrefix(k.Dst.String()); err == nil {
		return network
	}
	return route{family: k.Family}.everywhere()
}

func (n *surroundings) has(ip netip.Addr) bool {
	return ip == n.cfg.ip || slices.ContainsFunc(n.addrs, func(a netlink.Addr) bool { return a.IP.Equal(ip.AsSlice()) })
}

func (n *surroundings) reaches(r route) bool {
	return r.onlink || r.via.Is6() && r.via.IsLinkLocalUnicast() ||
		slices.ContainsFunc(n.networks, func(c connected) bool { return c.network.Contains(r.via) && (r.dev == "" || r.dev == c.dev) })
}

// collides says whether a route of the host has this one's identity.
func (r route) collides(k netlink.Route) bool {
	return k.Protocol != protocol && k.Family == r.family && k.Table == r.table && k.Priority == r.metric && sameNetwork(k.Dst, r.to)
}
