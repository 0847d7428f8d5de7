package netdev

import (
	"context"
	"errors"
	"io"
	"net"
	"net/netip"
	"sync"

	"github.com/vishvananda/netns"
)

// Listen listens on a TCP port of a namespace. With port 0 the kernel chooses one.
func Listen(ns netns.NsHandle, port uint16) (l net.Listener, err error) {
	err = In(ns, func() error {
		l, err = net.ListenTCP("tcp4", &net.TCPAddr{Port: int(port)})
		return err
	})
	return l, err
}

// Dial opens a TCP connection from a namespace. It sends no keepalives, so it outlasts a pause of its peer.
func Dial(ctx context.Context, ns netns.NsHandle, address netip.Addr, port uint16) (c net.Conn, err error) {
	err = In(ns, func() error {
		c, err = (&net.Dialer{KeepAlive: -1}).DialContext(ctx, "tcp4", netip.AddrPortFrom(address, port).String())
		return err
	})
	return c, err
}

// Serve calls handle concurrently for each connection, and then closes the connection.
// When ctx is canceled, it closes the listener and all connections.
func Serve(ctx context.Context, l net.Listener, handle func(net.Conn)) error {
	defer context.AfterFunc(ctx, func() { _ = l.Close() })()
	var open sync.WaitGroup
	defer open.Wait()
	for {
		c, err := l.Accept()
		if err != nil && ctx.Err() != nil {
			return nil
		} else if err != nil {
			return err
		}
		open.Go(func() {
			defer context.AfterFunc(ctx, func() { _ = c.Close() })()
			defer c.Close()
			handle(c)
		})
	}
}

// Relay joins each connection of a listener to one that dial opens, until ctx is canceled.
// If dial fails, the client sees its connection closed.
func Relay(ctx context.Context, l net.Listener, dial func() (net.Conn, error)) error {
	return Serve(ctx, l, func(client net.Conn) {
		if server, err := dial(); err == nil {
			Join(ctx, client, server)
		}
	})
}

// Join copies in both directions until both have ended or ctx is canceled.
// It closes both connections.
func Join(ctx context.Context, a, b net.Conn) {
	closeBoth := func() { _ = errors.Join(a.Close(), b.Close()) }
	defer context.AfterFunc(ctx, closeBoth)()
	defer closeBoth()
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
