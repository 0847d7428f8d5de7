package daemon

import (
	"net/netip"
	"slices"

	"github.com/holdfast-ha/holdfast/crm/internal/node/local"
	"github.com/holdfast-ha/holdfast/crm/internal/node/nameserver"
	"github.com/holdfast-ha/holdfast/membership"
)

// nameServers monitors this machine's name servers for the executor. A cluster on loopback is a
// demo or a test, and sends no queries.
func (c Config) nameServers() *nameserver.Watch {
	self, err := membership.Self(MembershipDir(c.StateDir))
	if err != nil || !slices.ContainsFunc(self.Addresses, reachable) {
		return nil
	}
	return nameserver.New(nameserver.Configured)
}

// reachable says whether other machines could use an address.
func reachable(address string) bool {
	at, err := netip.ParseAddrPort(address)
	return err == nil && !at.Addr().IsLoopback()
}

// otherAddresses are the addresses at which the other members are reached, a witness among them.
func otherAddresses(n local.Node) []netip.Addr {
	v := n.View()
	var out []netip.Addr
	for _, m := range v.Members {
		if m.Name == v.SelfName {
			continue
		}
		for _, text := range m.Addresses {
			if at, err := netip.ParseAddrPort(text); err == nil {
				out = append(out, at.Addr().Unmap().WithZone(""))
			}
		}
	}
	return out
}
