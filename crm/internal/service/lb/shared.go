package lb

import (
	"cmp"
	"net/netip"
	"slices"

	"github.com/holdfast-ha/holdfast/agents/balance"
)

// sharedPort tells of a server's port to which several virtual ports lead, or is "". A new director cannot tell from
// the server's packet which of them the client has used. ways counts them, see [Outlook.waysTo].
func (o Outlook) sharedPort(id string, s balance.Service, ways map[netip.AddrPort]int) string {
	for _, port := range o.serverPorts(s) {
		if ways[port] > 1 {
			return id + " restarts, and active downloads may hang, because several virtual addresses or ports forward to " + port.String()
		}
	}
	return ""
}

// waysTo counts the virtual ports that lead to each TCP port of a server, where connections outlive a director.
func (o Outlook) waysTo() map[netip.AddrPort]int {
	ways := map[netip.AddrPort]int{}
	for _, r := range o.VirtualServers() {
		if s, ok := o.service(r); ok && s.Adopts() {
			for _, port := range o.serverPorts(s) {
				ways[port]++
			}
		}
	}
	return ways
}

// serverPorts has, for each server, where the first and the last port of each TCP item of listen lead.
func (o Outlook) serverPorts(s balance.Service) (out []netip.AddrPort) {
	for _, m := range o.members(s) {
		for _, l := range s.Listen {
			if l.Protocol != "tcp" {
				continue
			}
			for _, port := range slices.Compact([]uint16{l.First, l.Last}) {
				out = append(out, netip.AddrPortFrom(m.Address, cmp.Or(m.Port, port)))
			}
		}
	}
	return out
}
