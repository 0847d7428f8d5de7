package balance

import (
	"net/netip"
	"slices"

	"github.com/holdfast-ha/holdfast/agents/balance/internal/table"
	"github.com/holdfast-ha/holdfast/internal/check"
)

// Limits of virtual servers.
const (
	MaxVirtualServers = 100   // on one node
	MaxServers        = 128   // of one virtual server
	MaxChecks         = 2000  // on one node: servers times their checks
	MaxWeight         = 65535 // of one server
	MaxRanges         = 32    // items of listen
	MaxPorts          = 1024  // in all items of listen
	MaxPortsIPVS      = 64    // the same for direct and tunnel, where each port is a service of its own
)

type (
	// Listen is a protocol and a range of ports.
	Listen = table.Listen
	// Method is "nat", "direct" or "tunnel".
	Method = table.Method
	// Return is "masquerade" or "route".
	Return = table.Return
)

// Fallback is what happens to new connections when no server is good.
type Fallback string

// The values of all-failed.
const (
	Keep   Fallback = "keep"   // they go to the servers that failed last
	Sorry  Fallback = "sorry"  // they go to the sorry server
	Refuse Fallback = "refuse" // they are refused
)

// Server is one real server.
type Server struct {
	Name    string     `json:"name"`
	Address netip.Addr `json:"address"`
	Port    uint16     `json:"port,omitempty"` // 0: the port that the client asked for
	Weight  int        `json:"weight"`
}

// Endpoint is the address, with the port if the server has one of its own.
func (s Server) Endpoint() string {
	if s.Port == 0 {
		return s.Address.String()
	}
	return s.addrPort().String()
}

func (s Server) addrPort() netip.AddrPort { return netip.AddrPortFrom(s.Address, s.Port) }

// Service is a virtual server as its parameters describe it.
type Service struct {
	Address   netip.Addr
	Listen    []Listen // sorted
	Method    Method
	Return    Return
	Sticky    bool
	Slots     int     // 0: the default
	Quorum    int     // fewer good servers fail the resource; 0: never
	Sorry     *Server // nil: none
	AllFailed Fallback
	Servers   []Server // those that are given by address
	Clone     string   // every node on which this clone runs is a server; "" for none
	Port      uint16   // of the clone's instances
	Checks    []check.Check
}

// Members returns the servers, given the nodes on which the service's clone runs.
func (s Service) Members(instances []Server) []Server {
	if s.Clone == "" {
		return s.Servers
	}
	var members []Server
	for _, node := range instances {
		if !slices.ContainsFunc(members, func(m Server) bool { return m.Name == node.Name }) {
			members = append(members, Server{Name: node.Name, Address: node.Address.Unmap(), Port: s.Port, Weight: 1})
		}
	}
	return members
}

// Target is where the checks of a server ask, unless they name a port of their own. For a server
// without a port that is the first port of listen.
func (s Service) Target(server Server) check.Target {
	port := server.Port
	if port == 0 {
		port = s.Listen[0].First
	}
	return check.Target{Host: server.Address.String(), Port: int(port)}
}

// reaches reports whether connections to the virtual address can be passed to a server. A node of
// a clone may have an address of the other family.
func (s Service) reaches(server Server) bool {
	return server.Address.IsGlobalUnicast() && server.Address.Is4() == s.Address.Is4()
}

// emptyTable is the service's table without servers.
func (s Service) emptyTable() table.Table {
	return table.Table{Address: s.Address, Listen: s.Listen, Method: s.Method, Return: s.Return, Sticky: s.Sticky, Size: s.Slots}
}
