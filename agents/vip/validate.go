package vip

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/internal/outcome"
)

// validate says whether the address has a place on this node, and warns of what
// is odd about it.
func (a *Agent) validate(_ context.Context, c *claim, cfg config) agents.Result {
	table, err := a.table(cfg)
	if err != nil {
		return outcome.Of(agents.ErrGeneric, "%v", err)
	}
	// The cluster removes its own address before the start that is being validated. So its present place is neither an
	// obstacle nor proof that the new place exists.
	if c.ours.Load() {
		table = without(table, cfg.ip)
	}
	s := cfg.spot(table)
	if s.missing != nil {
		r := outcome.Of(agents.ErrInstalled, "%v", s.missing)
		r.Lasting = true
		return r
	}
	if !s.held && s.iface.name != "" {
		if r := a.isolates(cfg, s.place, table); r.Code != agents.OK {
			return r
		}
	}
	if other := cfg.belongs(table); other != "" {
		r := outcome.Of(agents.ErrInstalled, "parameter interface: the network of %s is on %s, so the address would be unreachable on %s; omit the parameter, or set prefix = %d", cfg.ip, other, cfg.iface, cfg.ip.BitLen())
		r.Lasting = true
		return r
	}
	if r := cfg.validateMAC(s); r.Code != agents.OK {
		return r
	}
	if r := cfg.validateNeeds(s, a.pathsToOthers); r.Code != agents.OK {
		return r
	}
	doubts := cfg.doubts(s)
	if s.held && !c.placed.Load() { // nobody has asked for it as a resource yet
		doubts = append(doubts, fmt.Sprintf("parameter ip: %s is on %s already; if it is this machine's own address, stopping the resource disconnects the machine", cfg.ip, s.iface.name))
	}
	r := outcome.Of(agents.OK, "%s", strings.Join(doubts, "; "))
	if other := cfg.elsewhere(table); other != "" {
		r.Taken = cfg.takenBy(other)
	}
	return r
}

// without is the table as it is when nobody has the address.
func without(table []iface, ip netip.Addr) []iface {
	out := slices.Clone(table)
	for i := range out {
		out[i].addrs = slices.DeleteFunc(slices.Clone(out[i].addrs), func(a address) bool { return a.prefix.Addr() == ip })
	}
	return out
}

// doubts are what may be meant, and mostly is not.
func (c config) doubts(s spot) []string {
	var doubts []string
	doubt := func(format string, args ...any) { doubts = append(doubts, fmt.Sprintf(format, args...)) }
	if s.trouble != "" {
		doubt("%s", s.trouble)
	}
	name := s.iface.name
	if name == "" {
		return doubts
	}
	if c.label != "" && !strings.HasPrefix(c.label, name) {
		doubt("parameter label: %q does not begin with the interface's name; ifconfig and others expect a label such as %q", c.label, name+":1")
	}
	if home := c.otherHome(s.table); home != "" {
		doubt("parameter interface: the network of %s is on %s, which will not receive announcements when the address moves", c.ip, home)
	}
	if s.isNetwork(c.ip) {
		doubt("parameter ip: %s is the address of the network itself, which older machines cannot connect to", c.ip)
	}
	if s.iface.mute() {
		doubt("%s is not an Ethernet interface, so a move of the address cannot be announced; neighbours may take about a minute to notice it", name)
	}
	return doubts
}
