package enroll

import (
	"context"
	"encoding/json"
	"errors"
	"net"
	"net/netip"
	"slices"
	"syscall"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
)

// Addresses chooses the machine's address on each link: the one from which it reaches a member's address
// on that link. The default route is not used, because on virtual machines it often leads to a NAT network.
func (h *Host) Addresses(ctx context.Context, member []string) ([]string, error) {
	const remedy = "specify its addresses with 'crm cluster add --address'"
	var chosen []string
	for _, text := range member {
		peer, err := netip.ParseAddrPort(text)
		if err != nil {
			return nil, err
		}
		var routes []struct{ Prefsrc netip.Addr }
		output, err := h.run(ctx, nil, `ip -json route get "$1"`, peer.Addr().String())
		if err == nil {
			err = json.Unmarshal([]byte(output), &routes)
		}
		if err != nil {
			return nil, exit.Errorf(exit.Unavailable, "cannot find a route to %s (%v); %s", peer.Addr(), err, remedy)
		}
		if len(routes) == 0 || !routes[0].Prefsrc.IsValid() {
			return nil, exit.Errorf(exit.Unavailable, "its route to %s has no source address; %s", peer.Addr(), remedy)
		}
		address := netip.AddrPortFrom(routes[0].Prefsrc, peer.Port()).String()
		if slices.Contains(chosen, address) {
			return nil, exit.Errorf(exit.Unavailable, "it has no separate address for the link of %s; %s", peer.Addr(), remedy)
		}
		chosen = append(chosen, address)
	}
	return chosen, nil
}

// Source returns the address from which this machine reaches another, if there is a route.
func Source(ctx context.Context, to netip.Addr) (netip.Addr, bool) {
	if !to.IsGlobalUnicast() { // as at the end of a tunnel
		return netip.Addr{}, false
	}
	var dialer net.Dialer
	conn, err := dialer.DialContext(ctx, "udp", netip.AddrPortFrom(to, 1).String()) // sends nothing
	if err != nil {
		return netip.Addr{}, false
	}
	defer conn.Close()
	return conn.LocalAddr().(*net.UDPAddr).AddrPort().Addr().Unmap(), true
}

// CheckPorts connects to a machine's addresses. Until its daemon listens, the connections must be refused:
// any other error points to a firewall.
func CheckPorts(ctx context.Context, addresses []string, listening bool) error {
	dialer := net.Dialer{Timeout: 5 * time.Second}
	for _, address := range addresses {
		switch conn, err := dialer.DialContext(ctx, "tcp", address); {
		case err == nil:
			_ = conn.Close() // nothing was sent
			if !listening {
				return exit.Errorf(exit.Unavailable, "another program already listens at %s", address)
			}
		case ctx.Err() != nil:
			return ctx.Err()
		case listening || !errors.Is(err, syscall.ECONNREFUSED):
			return exit.Errorf(exit.Unavailable, "%w: open that port for TCP and UDP on all nodes, and repeat the command", err)
		}
	}
	return nil
}
