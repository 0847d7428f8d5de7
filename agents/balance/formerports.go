package balance

import (
	"cmp"
	"math"
	"net/netip"
	"slices"

	"github.com/holdfast-ha/holdfast/agents/balance/internal/table"
)

// A connection outlives the removal of its port from listen. Nothing marks it as a virtual server's own, so it
// counts for each one of that address that has its server.
//
// Invariant: a drain gives no all-clear while such a connection is open.

// formerPorts are the TCP ports of the address on which no virtual server listens.
func (a *Agent) formerPorts(t table.Table) []table.Listen {
	taken := slices.Clone(t.Listen)
	for _, r := range a.named("") {
		if other := r.applied.Load(); other != nil && other.Address == t.Address {
			taken = append(taken, other.Listen...)
		}
	}
	return freePorts(taken)
}

func (st *Status) countByServer(connections map[netip.AddrPort]int) {
	for actual, n := range connections {
		for i, server := range st.Servers {
			if table.Serves(server.addrPort(), actual) {
				st.Servers[i].Connections += n
			}
		}
	}
}

// freePorts are the TCP ports that are not taken.
func freePorts(taken []table.Listen) []table.Listen {
	var free []table.Listen
	next := 1
	for _, l := range slices.SortedFunc(slices.Values(taken), func(a, b table.Listen) int { return cmp.Compare(a.First, b.First) }) {
		if l.Protocol != table.TCP {
			continue
		}
		if int(l.First) > next {
			free = append(free, table.Listen{Protocol: table.TCP, First: uint16(next), Last: l.First - 1})
		}
		next = max(next, int(l.Last)+1)
	}
	if next <= math.MaxUint16 {
		free = append(free, table.Listen{Protocol: table.TCP, First: uint16(next), Last: math.MaxUint16})
	}
	return free
}
