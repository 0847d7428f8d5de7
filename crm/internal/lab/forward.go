package lab

import (
	"context"
	"errors"
	"io"
	"net"
	"net/netip"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/crm/hosts"
)

// Forward hands the connections of a listener on to a service, which it asks from the
// host with that process 1, until ctx ends.
func Forward(ctx context.Context, l net.Listener, init int, target netip.AddrPort) error {
	defer context.AfterFunc(ctx, func() { _ = l.Close() })()
	var open sync.WaitGroup
	defer open.Wait()
	for {
		here, err := l.Accept()
		if ctx.Err() != nil {
			return nil
		} else if err != nil {
			return err
		}
		open.Go(func() {
			defer here.Close()
			there, err := dialFrom(ctx, init, target)
			if err != nil {
				return // the client sees that nobody answers
			}
			join(ctx, here, there)
		})
	}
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

// join copies both ways until both sides have said all, or ctx ends.
func join(ctx context.Context, a, b net.Conn) {
	defer context.AfterFunc(ctx, func() { _ = errors.Join(a.Close(), b.Close()) })()
	defer b.Close()
	var both sync.WaitGroup
	for _, way := range [][2]net.Conn{{a, b}, {b, a}} {
		both.Go(func() {
			_, _ = io.Copy(way[0], way[1])
			if half, ok := way[0].(interface{ CloseWrite() error }); ok {
				_ = half.CloseWrite()
			}
		})
	}
	both.Wait()
}
