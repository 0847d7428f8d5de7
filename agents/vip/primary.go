package vip

import (
	"net/netip"
	"slices"

	"github.com/vishvananda/netlink"
	"github.com/vishvananda/netlink/nl"
	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/internal/secondaries"
)

// yieldPrimary keeps the floating address from being the source address of the node's own connections.
//
// The kernel uses the oldest IPv4 address of a subnet, the primary one, as the source. After a network
// manager has removed and added the node's address, the floating address is older. The order can
// only be changed by deleting the address and adding it again, which established connections survive.
func (w *watch) yieldPrimary(f found) error {
	if f.entry.flags&unix.IFA_F_SECONDARY != 0 {
		w.news.secondary.Store(true)
		return nil
	}
	if _, shared := w.cfg.network(f.iface); !shared || w.cfg.ip.Is6() || w.cfg.mac != nil || f.entry.prefix.IsSingleIP() {
		return nil
	}
	all, err := readAddresses(netlink.FAMILY_V4)
	displaced := slices.ContainsFunc(all[f.iface.index], func(a address) bool {
		return a.prefix.Masked() == f.entry.prefix.Masked() && !w.agent.hasClaim(a.prefix.Addr())
	})
	if !displaced || w.alone != nil && w.alone() {
		return err
	}
	if err := secondaries.Keep(f.iface.name); err != nil { // the deletion would remove the node's address too
		return err
	}
	if err := delAddress(f.iface.index, f.entry.prefix); err != nil {
		return err
	}
	return w.repair([]iface{f.iface})
}

// hasClaim reports whether the address belongs to a resource of this agent.
func (a *Agent) hasClaim(ip netip.Addr) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.claims[ip] != nil
}

// added handles RTM_NEWADDR. It wakes the listener whose address has become primary, or may be the
// primary one in the subnet of a new secondary address.
func (f *feed) added(data []byte) {
	ip, ok := addressIn(data)
	if !ok || !ip.Is4() {
		return
	}
	msg := nl.DeserializeIfAddrmsg(data)
	subnet, secondary := netip.PrefixFrom(ip, int(msg.Prefixlen)), msg.Flags&unix.IFA_F_SECONDARY != 0
	f.mu.Lock()
	defer f.mu.Unlock()
	for l := range f.listeners {
		if l.ip == ip && !secondary || l.ip != ip && secondary && subnet.Contains(l.ip) && !l.secondary.Load() {
			l.poke()
		}
	}
}
