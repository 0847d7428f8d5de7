package table

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"
)

// Protocol is "tcp" or "udp".
type Protocol string

// The protocols that can be balanced.
const (
	TCP Protocol = "tcp"
	UDP Protocol = "udp"
)

// Number is the protocol's number in an IP header.
func (p Protocol) Number() uint8 {
	if p == UDP {
		return 17
	}
	return 6
}

// Listen is a range of ports on the virtual address. Last is included.
type Listen struct {
	Protocol Protocol `json:"protocol"`
	First    uint16   `json:"first"`
	Last     uint16   `json:"last"`
}

// String is "tcp:443" or "tcp:8000-8010".
func (l Listen) String() string {
	if l.First == l.Last {
		return fmt.Sprintf("%s:%d", l.Protocol, l.First)
	}
	return fmt.Sprintf("%s:%d-%d", l.Protocol, l.First, l.Last)
}

// Ports lists every port of the range.
func (l Listen) Ports() []uint16 {
	var ports []uint16
	for p := int(l.First); p <= int(l.Last); p++ {
		ports = append(ports, uint16(p))
	}
	return ports
}

// Method is how packets reach a server.
type Method string

// The methods. NAT uses nftables, the others IPVS.
const (
	NAT    Method = "nat"
	Direct Method = "direct"
	Tunnel Method = "tunnel"
)

// Return is how the answers of a server find the director, with the method [NAT].
type Return string

// The ways back.
const (
	Masquerade Return = "masquerade" // servers see the director's address
	Route      Return = "route"      // servers see the client's address and route through the director
)

// Target is a server as the kernel knows it.
type Target struct {
	Address netip.AddrPort `json:"address"` // with port 0, the port that the client asked for
	Weight  int            `json:"weight"`  // 0: no new connections
}

// Table is the wanted state of the kernel for one virtual server.
type Table struct {
	Address netip.Addr `json:"address"`
	Listen  []Listen   `json:"listen"`
	Method  Method     `json:"method"`
	Return  Return     `json:"return"`
	Sticky  bool       `json:"sticky"`
	Size    int        `json:"size,omitempty"` // the number of slots; 0: DefaultSize
	Targets []Target   `json:"targets"`        // sorted by address, each address once

	// Former are the targets for TCP connections that the director first sees in their middle.
	// Without any, those go by Targets.
	Former []Target `json:"former,omitempty"`
}

// Equal reports whether both tables ask for the same.
func (t Table) Equal(u Table) bool {
	return t.SameRules(u) && slices.Equal(t.Targets, u.Targets) && slices.Equal(t.Former, u.Former)
}

// SameRules reports whether both tables differ at most in their targets.
func (t Table) SameRules(u Table) bool {
	return t.Address == u.Address && t.Method == u.Method && t.Return == u.Return && t.Sticky == u.Sticky &&
		t.SlotCount() == u.SlotCount() && slices.Equal(t.Listen, u.Listen)
}

// Listens reports whether a port of the virtual address belongs to the table.
func (t Table) Listens(p Protocol, port uint16) bool {
	return slices.ContainsFunc(t.Listen, func(l Listen) bool { return l.Protocol == p && l.First <= port && port <= l.Last })
}

// Cut names a server whose connections are to be ended.
type Cut struct {
	Server  netip.AddrPort // with port 0, all ports
	OnlyUDP bool           // the server lives, so its TCP connections may finish
}

// Serves is like the function [Serves], but a server without a port has only those of Listen. Connections to
// other ports of its address are those of a server that was removed.
func (t Table) Serves(server, actual netip.AddrPort) bool {
	return Serves(server, actual) && (server == actual || t.Listens(TCP, actual.Port()) || t.Listens(UDP, actual.Port()))
}

// Serves reports whether a connection to actual may belong to the server, whose port may be 0.
func Serves(server, actual netip.AddrPort) bool {
	return server.Addr() == actual.Addr() && (server.Port() == 0 || server.Port() == actual.Port())
}

// Condition is how the kernel's state compares with a table.
type Condition int

// The conditions.
const (
	Absent  Condition = iota // the kernel has nothing of the virtual server
	Altered                  // it has something else
	Intact
)

// ErrUnavailable is matched by the errors of a kernel that lacks nftables or IPVS, or does not let
// this process use them.
var ErrUnavailable = errors.New("not available on this node")

// ErrTracking is matched by errors about tracked connections. The table itself is as it should be.
var ErrTracking = errors.New("cannot list the tracked connections (module nf_conntrack_netlink)")

// Census counts open connections, by the address and port at which they reach their server.
type Census struct {
	Open      map[netip.AddrPort]int
	Other     map[netip.AddrPort]int  // through other ports of the address
	Answered  map[netip.AddrPort]bool // the servers that have answered a tracked connection, open or not; only with NAT
	Displaced int                     // those of Open that the next director would pass to another server, or from another address
}
