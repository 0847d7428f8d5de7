package balance

import (
	"net/netip"
	"slices"

	"github.com/holdfast-ha/holdfast/agents/balance/internal/table"
)

// cutter decides whose connections are ended. It is pure.
//
//   - A server that failed, or whose clone no longer runs on its node: all of them.
//   - A sorry server that is no longer needed: all of them, or clients that keep theirs open would never be served.
//   - A server that was removed from the list: its UDP flows, which would otherwise never move.
//   - A drained server: none.
type cutter struct {
	certain []table.Cut
	failed  map[netip.AddrPort]bool // servers that failed, and whether they have been cut
	sorry   netip.AddrPort          // the sorry server, while it is in use
}

// noteDeparted takes the members before and after a change of a clone's instances.
func (c *cutter) noteDeparted(before, after []Server) {
	for _, s := range before {
		if !slices.Contains(after, s) {
			c.certain = append(c.certain, table.Cut{Server: s.addrPort()})
		}
	}
}

// noteChange takes the tables before and after an update, and the status behind the new one.
func (c *cutter) noteChange(before, after table.Table, st Status) {
	used := func(server netip.AddrPort) bool {
		return slices.ContainsFunc(after.Targets, func(t table.Target) bool {
			return after.Serves(server, t.Address) || after.Serves(t.Address, server)
		})
	}
	failed := map[netip.AddrPort]bool{}
	for _, s := range st.Servers {
		if s.State == Failed && !used(s.addrPort()) {
			failed[s.addrPort()] = c.failed[s.addrPort()]
		}
	}
	hasUDP := slices.ContainsFunc(after.Listen, func(l Listen) bool { return l.Protocol == table.UDP })
	for _, t := range before.Targets {
		if _, isFailed := failed[t.Address]; hasUDP && !isFailed && !used(t.Address) {
			c.certain = append(c.certain, table.Cut{Server: t.Address, OnlyUDP: true})
		}
	}
	if c.sorry.IsValid() { // it is dropped below while it is in use
		c.certain = append(c.certain, table.Cut{Server: c.sorry})
	}
	if c.sorry = (netip.AddrPort{}); st.Fallback == Sorry {
		c.sorry = st.Sorry.addrPort()
	}
	c.failed = failed
	c.certain = slices.DeleteFunc(c.certain, func(cut table.Cut) bool { return used(cut.Server) })
}

// due returns each cut once. Those of failed servers wait until withFailed is set.
func (c *cutter) due(withFailed bool) []table.Cut {
	cuts := c.certain
	c.certain = nil
	for server, done := range c.failed {
		if withFailed && !done {
			c.failed[server] = true
			cuts = append(cuts, table.Cut{Server: server})
		}
	}
	return cuts
}
