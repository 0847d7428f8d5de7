package daemon

import (
	"context"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/agents/balance"
	"github.com/holdfast-ha/holdfast/crm/internal/service/lb/lbservice"
	"github.com/holdfast-ha/holdfast/crm/internal/service/reach"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/membership/core"
)

// A takeover waits for the checks of this node's network. They usually take a millisecond, but far longer on a busy
// machine. A check that exceeds the limit counts as passed. The limit is half of the shortest turn in the race.
const (
	connectivityLimit = time.Second
	racePingLimit     = 500 * time.Millisecond
)

// cutOffFrom reports whether the contact with a peer was lost by a fault of this node's own network. Clients
// probably cannot reach this node either, so the peer should win the fencing race.
func (d *Daemon) cutOffFrom(m core.MemberView) bool {
	s, addresses, drops := d.machine.State(), d.local().MemberAddresses(), balance.CutOff
	if m.Stalled {
		drops = balance.StreamsCutOff
	}
	checks := map[string]func() bool{
		"its firewall drops the cluster's packets": func() bool { return drops(lbservice.LinksBetween(addresses[d.name], addresses[m.Name])) },
		"a link has no carrier": func() bool {
			carrier, err := carrierByAddress()
			return err == nil && lacksCarrier(carrier, addresses[d.name], s.Nodes[d.name])
		},
		"none of the addresses in the 'reaches' setting answers pings": func() bool { return allSilent(reach.Addresses(reach.Needs(s.Config.Policy))) },
	}
	fault := d.firstFault(checks)
	if fault != "" {
		d.log.Warn("this node's own network has failed: delaying fencing so that the peer can fence this node first", "peer", m.Name, "reason", fault)
	}
	return fault != ""
}

// firstFault runs all checks concurrently, and returns the key of the first one that finds a fault, or "".
func (d *Daemon) firstFault(checks map[string]func() bool) string {
	faults, limit := make(chan string, len(checks)), time.After(connectivityLimit)
	for fault, found := range checks {
		d.work.Go(func() {
			if !found() {
				fault = ""
			}
			faults <- fault
		})
	}
	for range checks {
		select {
		case fault := <-faults:
			if fault != "" {
				return fault
			}
		case <-limit:
			d.log.Warn("the check of this node's network did not finish in time; assuming that the network works", "limit", connectivityLimit)
			return ""
		}
	}
	return ""
}

// lacksCarrier reports whether none of the node's cluster links has a carrier, or the link of one of its
// floating addresses has none. A cluster address may have been removed with its carrier.
func lacksCarrier(carrier map[netip.Addr]bool, links []string, node *state.Node) bool {
	if node != nil {
		for _, h := range node.History {
			if h.Last == nil {
				continue
			}
			text, _, _ := strings.Cut(h.Last.Params["ip"], "/") // of vip and IPaddr2
			ip, _ := netip.ParseAddr(text)
			if up, here := carrier[ip]; here && !up {
				return true
			}
		}
	}
	return len(links) > 0 && !slices.ContainsFunc(links, func(link string) bool {
		at, err := netip.ParseAddrPort(link)
		return err != nil || at.Addr().IsLoopback() || carrier[at.Addr().Unmap().WithZone("")]
	})
}

// carrierByAddress returns the addresses of this machine, and whether their interface has a carrier.
func carrierByAddress() (map[netip.Addr]bool, error) {
	links, err := netlink.LinkList()
	if err != nil {
		return nil, err
	}
	up := map[int]bool{}
	for _, link := range links {
		up[link.Attrs().Index] = link.Attrs().RawFlags&unix.IFF_LOWER_UP != 0
	}
	addresses, err := netlink.AddrList(nil, netlink.FAMILY_ALL)
	carrier := map[netip.Addr]bool{}
	for _, a := range addresses {
		if ip, ok := netip.AddrFromSlice(a.IP); ok {
			carrier[ip.Unmap()] = carrier[ip.Unmap()] || up[a.LinkIndex]
		}
	}
	return carrier, err
}

// allSilent pings the addresses now, because the results in the log are older than the fault. It returns at the first answer.
func allSilent(addresses []string) bool {
	ctx, cancel := context.WithTimeout(context.Background(), racePingLimit)
	defer cancel()
	results := make(chan reach.Result, len(addresses))
	for _, address := range addresses {
		go func() { results <- pingAll(ctx, []string{address})[address] }()
	}
	for range addresses {
		if <-results != reach.No {
			return false
		}
	}
	return len(addresses) > 0
}
