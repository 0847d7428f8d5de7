package vip

import (
	"fmt"
	"net/netip"
	"slices"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/internal/outcome"
)

// An address brings the route to its network (fib_add_ifaddr() in net/ipv4/fib_frontend.c,
// ip-address(8), ip-route(8)). On a loopback interface that route stands in the table "local",
// which the kernel asks first: the node takes every address of the network for its own. On any
// other one it is a connected route, which wins against all wider ones.
//
// Invariant: no start makes the address of another node unreachable, or leads to it over another
// interface than before. The node would be fenced, and the address would do the same to the next.

// Join tells the agent where the other nodes of the cluster are reached. It is called before the
// first operation.
func (a *Agent) Join(others func() []netip.Addr) { a.others = others }

// way is the route that the kernel takes to an address.
type way struct {
	index   int        // of the interface; 0: several
	width   int        // of the network that the route is for
	gateway netip.Addr // not valid: the neighbours are asked
	local   bool       // the address is this machine's own
}

// wayTo asks the kernel for the entry of its tables that counts for an address. A kernel before
// 4.13 gives a route for this address alone, against which nothing wins but a loopback interface.
func wayTo(ip netip.Addr) (w way, known bool) {
	routes, err := netlink.RouteGetWithOptions(ip.AsSlice(), &netlink.RouteGetOptions{FIBMatch: true})
	if err != nil || len(routes) == 0 || routes[0].Type != unix.RTN_UNICAST && routes[0].Type != unix.RTN_LOCAL {
		return way{}, false
	}
	r := routes[0]
	w = way{index: r.LinkIndex, local: r.Type == unix.RTN_LOCAL}
	if r.Dst != nil {
		w.width, _ = r.Dst.Mask.Size()
	}
	if gw, ok := netip.AddrFromSlice(r.Gw); ok {
		w.gateway = gw.Unmap()
	}
	return w, true
}

// network is the one that the address brings to its place. It is not valid where it brings none:
// the interface has it already.
func (p place) network(ip netip.Addr) netip.Prefix {
	brought := netip.PrefixFrom(ip, p.prefix).Masked()
	if slices.ContainsFunc(p.iface.addrs, func(a address) bool { return a.prefix.Addr() != ip && a.prefix.Masked() == brought }) {
		return netip.Prefix{}
	}
	return brought
}

// takes reports whether adding that network to the place would change the kernel's route to an address.
func (p place) takes(brought netip.Prefix, to netip.Addr) bool {
	if !brought.Contains(to) {
		return false
	}
	w, known := wayTo(to)
	switch {
	case w.local:
		return false
	case p.iface.loopback():
		return true // also if its interface is down at the moment
	case !known || brought.Bits() < w.width:
		return false
	case w.index != p.iface.index:
		return true
	}
	return w.gateway.IsValid() && brought.Bits() > w.width // it does not answer on the wire itself
}

// Isolates says what validate-all has against an address for its network, and nothing else: for
// agents that others wrote, which bring an address in the same way.
func (a *Agent) Isolates(params map[string]string) agents.Result {
	c, problems := parse(params)
	if problems != nil {
		return outcome.OK()
	}
	table, err := a.tables.read(c.ip)
	if err != nil {
		return outcome.Of(agents.ErrGeneric, "%v", err)
	}
	table = without(table, c.ip)
	p, err := c.locate(table)
	if err != nil {
		return outcome.OK()
	}
	return a.isolates(c, p, table)
}

// isolates refuses a place for what the address's network would do to the node.
func (a *Agent) isolates(c config, p place, table []iface) agents.Result {
	if r := a.cutsOff(c, p, table); r.Code != agents.OK {
		return r
	}
	return c.swallows(p, table)
}

// cutsOff refuses a place that would take away the way to other nodes.
func (a *Agent) cutsOff(c config, p place, table []iface) agents.Result {
	brought := p.network(c.ip)
	if a.others == nil || !brought.IsValid() {
		return outcome.OK()
	}
	for _, to := range a.others() {
		w, _ := wayTo(to)
		if !p.takes(brought, to) && !p.takes(brought, w.gateway) {
			continue
		}
		code := agents.ErrInstalled // another node may have other interfaces
		if p.iface.loopback() {
			code = agents.ErrConfigured
		}
		r := outcome.Of(code, "%s and can no longer reach the other nodes; %s", c.consequence(p, brought), c.instead(p, table))
		r.Lasting = true
		r.Lacks = code == agents.ErrInstalled // an interface may have lost its own address, and get it again
		return r
	}
	return outcome.OK()
}

// swallows refuses a place whose address would take a whole network of this machine along,
// or all that is behind its gateway. A commit can still be forced.
func (c config) swallows(p place, table []iface) agents.Result {
	brought := p.network(c.ip)
	for _, i := range table {
		for _, a := range i.addrs {
			own := a.prefix.Masked()
			if i.loopback() || own.IsSingleIP() || a.prefix.Addr() == c.ip || !brought.Contains(own.Addr()) {
				continue
			}
			if brought.Bits() < own.Bits() || brought == own && p.iface.loopback() {
				r := outcome.Of(agents.ErrInstalled, "%s and can no longer reach the machines in that network; %s", c.consequence(p, brought), c.instead(p, table))
				r.Lasting = true
				return r
			}
		}
	}
	return outcome.OK()
}

// consequence is what the kernel makes of the address's network.
func (c config) consequence(p place, brought netip.Prefix) string {
	if p.iface.loopback() {
		return fmt.Sprintf("parameter interface: with %s/%d on %s the node treats all of %s as local addresses", c.ip, p.prefix, p.iface.name, brought)
	}
	name := "interface"
	if own, _ := (config{ip: c.ip, iface: c.iface, prefix: -1}).locate([]iface{p.iface}); own.connected {
		name = "prefix"
	}
	return fmt.Sprintf("parameter %s: with %s/%d on %s the node routes all of %s to that interface", name, c.ip, p.prefix, p.iface.name, brought)
}

// instead is what to write.
func (c config) instead(p place, table []iface) string {
	single := fmt.Sprintf("prefix = %d", c.ip.BitLen())
	if !p.iface.loopback() {
		if own, _ := (config{ip: c.ip, iface: p.iface.name, prefix: -1}).locate(table); own.connected {
			return fmt.Sprintf("write prefix = %d", own.prefix)
		}
	}
	if own, err := (config{ip: c.ip, prefix: -1}).locate(table); err == nil {
		return fmt.Sprintf("write interface = %q and prefix = %d; alternatively, write %s to add only this address to %s", own.iface.name, own.prefix, single, p.iface.name)
	}
	return "write " + single
}
