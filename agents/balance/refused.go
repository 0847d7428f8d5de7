package balance

import (
	"context"
	"errors"
	"net/netip"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/holdfast-ha/holdfast/agents/balance/internal/table"
	"github.com/holdfast-ha/holdfast/internal/check"
)

// Where the checks ask a port of their own, a server passes them while its service is down. The kernel drops a
// refused connection from its tracking at once, so the director tries the service's port itself.

const (
	portTimeout = time.Second
	portsAtOnce = 32
)

// unaskedPort returns the TCP port to which a server's clients are passed, and whether no check asks it. Of the
// ports of a server that has none of its own, that is the first, unless it begins a range.
func (s Service) unaskedPort(server Server) (netip.AddrPort, bool) {
	tcp := slices.IndexFunc(s.Listen, func(l Listen) bool { return l.Protocol == table.TCP })
	if s.Method != table.NAT || tcp < 0 || server.Port == 0 && (tcp > 0 || s.Listen[0].First != s.Listen[0].Last) {
		return netip.AddrPort{}, false
	}
	port := s.Target(server).Port
	asks := func(c check.Check) bool {
		return c.AsksPort() && !c.ByUDP() && (c.Port == 0 || c.Port == port)
	}
	return netip.AddrPortFrom(server.Address, uint16(port)), !slices.ContainsFunc(s.Checks, asks)
}

// TrialChecks are the checks for a single trial of some servers: the service's, and then a connection
// or an empty datagram to their own ports if none asks those.
func (s Service) TrialChecks(servers []Server) []check.Check {
	var text string
	if s.lacksTCPCheck(servers) {
		text = "tcp;"
	}
	if s.lacksUDPCheck(servers) {
		text += "udp one-way=true timeout=500ms"
	}
	more, _ := check.Parse(text) // of constants
	return slices.Concat(s.Checks, more)
}

func (s Service) lacksTCPCheck(servers []Server) (lacks bool) {
	for _, server := range servers {
		at, unchecked := s.unaskedPort(server)
		if !at.IsValid() {
			return false
		}
		lacks = lacks || unchecked
	}
	return lacks
}

// lacksUDPCheck reports whether the servers get UDP at the ports of their targets, and no check may ask there by UDP.
func (s Service) lacksUDPCheck(servers []Server) (lacks bool) {
	for _, server := range servers {
		port := s.Target(server).Port
		leads := func(l Listen) bool {
			return l.Protocol == table.UDP && (server.Port != 0 || l.First == l.Last && int(l.First) == port)
		}
		if s.Method != table.NAT || !slices.ContainsFunc(s.Listen, leads) {
			return false
		}
		asks := func(c check.Check) bool { return c.Kind == check.Exec || c.ByUDP() && (c.Port == 0 || c.Port == port) }
		lacks = lacks || !slices.ContainsFunc(s.Checks, asks)
	}
	return lacks
}

// noteUnchecked tells watchAnswers which ports to try.
func (d *director) noteUnchecked() {
	var ports []netip.AddrPort
	for _, s := range d.status.Servers {
		if at, unchecked := d.service.unaskedPort(s.Server); unchecked && s.InRotation && s.State != Failed {
			ports = append(ports, at)
		}
	}
	d.unchecked.Store(&ports)
}

// refusing returns those ports that refuse a connection.
func refusing(ctx context.Context, ports []netip.AddrPort) (found []netip.AddrPort) {
	var mu sync.Mutex
	for some := range slices.Chunk(ports, portsAtOnce) {
		var tries sync.WaitGroup
		for _, at := range some {
			tries.Go(func() {
				if refuses(ctx, at) {
					mu.Lock()
					defer mu.Unlock()
					found = append(found, at)
				}
			})
		}
		tries.Wait()
	}
	return found
}

func refuses(ctx context.Context, at netip.AddrPort) bool {
	ctx, cancel := context.WithTimeout(ctx, portTimeout)
	defer cancel()
	return errors.Is(check.ProbePort(ctx, at.String()), syscall.ECONNREFUSED)
}
