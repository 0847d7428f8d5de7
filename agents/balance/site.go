package balance

import (
	"math"
	"net"
	"net/netip"
	"slices"

	"github.com/vishvananda/netlink"

	"github.com/holdfast-ha/holdfast/agents/balance/internal/nft"
	"github.com/holdfast-ha/holdfast/agents/balance/internal/table"
)

// Site is a virtual server with what the cluster would give its director.
type Site struct {
	Resource   string            `json:"resource"`
	Params     map[string]string `json:"params"`
	Instances  []Server          `json:"instances,omitempty"`   // the nodes that may run its clone
	Floating   []netip.Addr      `json:"floating,omitempty"`    // the addresses that move with it
	VirtualMAC []netip.Addr      `json:"virtual-mac,omitempty"` // those of them that bring a link of their own

	Idle []string `json:"-"` // the endpoints of the servers that are out of rotation, while others are in it
}

// attachment is an address of this node, with the length of its network.
type attachment struct {
	netip.Prefix
	link     nft.Link
	loopback bool // or a dummy: nothing arrives there
}

// layout is this node's place in the network.
type layout struct {
	attached []attachment
	gateway  func(netip.Addr) nft.Link // the link of the route to an address
}

var unknownLink = nft.Link{Index: -1, Name: "?"}

func readLayout() (layout, error) {
	links, err := netlink.LinkList()
	if err != nil {
		return layout{}, err
	}
	addresses, err := netlink.AddrList(nil, netlink.FAMILY_ALL)
	find := func(index int) (nft.Link, bool) {
		for _, l := range links {
			if a := l.Attrs(); a.Index == index {
				return nft.Link{Index: index, Name: a.Name}, a.Flags&net.FlagLoopback != 0 || l.Type() == "dummy"
			}
		}
		return unknownLink, false
	}
	l := layout{gateway: func(a netip.Addr) nft.Link {
		routes, _ := netlink.RouteGet(a.AsSlice())
		if len(routes) == 0 {
			return unknownLink
		}
		link, _ := find(routes[0].LinkIndex)
		return link
	}}
	for _, a := range addresses {
		if prefix, err := netip.ParsePrefix(a.IPNet.String()); err == nil {
			link, loopback := find(a.LinkIndex)
			l.attached = append(l.attached, attachment{prefix, link, loopback})
		}
	}
	return l, err
}

func (l layout) has(a netip.Addr) bool {
	return slices.ContainsFunc(l.attached, func(at attachment) bool { return at.Addr() == a })
}

// neighbouring is the link that has an address, or else its network.
func (l layout) neighbouring(a netip.Addr) (link nft.Link, found bool) {
	link = unknownLink
	for _, at := range l.attached {
		if !at.loopback && at.Contains(a) && (!found || at.Addr() == a) {
			link, found = at.link, true
		}
	}
	return link, found
}

// floatingLink is the link on which packets for a floating address would arrive.
func (l layout) floatingLink(site Site, a netip.Addr) nft.Link {
	if slices.Contains(site.VirtualMAC, a) && !l.has(a) {
		return nft.Link{Index: math.MaxInt32, Name: "vmac-?"}
	}
	link, _ := l.neighbouring(a)
	return link
}

// linkTo is the link that would lead to a server. A floating address that is elsewhere now may bring its network.
func (l layout) linkTo(site Site, server netip.Addr) nft.Link {
	if link, found := l.neighbouring(server); found {
		return link
	}
	if slices.ContainsFunc(site.Floating, func(a netip.Addr) bool { _, found := l.neighbouring(a); return !found && !l.has(a) }) {
		return unknownLink
	}
	return l.gateway(server)
}

// linkFrom is the link on which a server's answers would arrive. With the way back "route" they go to a floating address.
func (l layout) linkFrom(site Site, s Service, server netip.Addr) nft.Link {
	out := l.linkTo(site, server)
	for _, a := range site.VirtualMAC {
		for _, at := range l.attached {
			if s.Return == table.Route && at.Contains(a) && at.Contains(server) {
				return l.floatingLink(site, a)
			}
		}
	}
	return out
}

// together reports whether one network of this node has both addresses.
func (l layout) together(a, b netip.Addr) bool {
	return slices.ContainsFunc(l.attached, func(at attachment) bool { return at.Contains(a) && at.Contains(b) })
}
