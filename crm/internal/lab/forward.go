package lab

import (
	"context"
	"net"
	"net/netip"
	"time"

	"github.com/holdfast-ha/holdfast/crm/hosts"
	"github.com/holdfast-ha/holdfast/crm/internal/lab/netdev"
)

// Forward hands the connections of a listener on to a service, which it asks from the
// host with that process 1, until ctx ends.
func Forward(ctx context.Context, l net.Listener, init int, target netip.AddrPort) error {
	return netdev.Relay(ctx, l, func() (net.Conn, error) { return dialFrom(ctx, init, target) })
}

// dialFrom connects from inside of a host: a socket belongs to the network in which it
// was made.
func dialFrom(ctx context.Context, init int, target netip.AddrPort) (c net.Conn, err error) {
	err = hosts.Inside(init, func() error {
		c, err = (&net.Dialer{Timeout: 10 * time.Second}).DialContext(ctx, "tcp", target.String())
		return err
	})
	return c, err
}
