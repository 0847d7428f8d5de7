// Package handover provides a net.Listener for connections that other code has already accepted, so that they
// can be handed to a server.
package handover

import (
	"net"
	"sync"
)

// Listener accepts what is offered to it.
type Listener struct {
	next   chan net.Conn
	closed chan struct{}
	close  func()
}

// New is open.
func New() *Listener {
	closed := make(chan struct{})
	return &Listener{next: make(chan net.Conn), closed: closed, close: sync.OnceFunc(func() { close(closed) })}
}

// Offer waits until the server has taken a connection, or the listener is closed.
func (l *Listener) Offer(conn net.Conn) error {
	select {
	case l.next <- conn:
		return nil
	case <-l.closed:
		return net.ErrClosed
	}
}

// Accept implements net.Listener.
func (l *Listener) Accept() (net.Conn, error) {
	select {
	case c := <-l.next:
		return c, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

// Close implements net.Listener.
func (l *Listener) Close() error { l.close(); return nil }

// Addr implements net.Listener.
func (l *Listener) Addr() net.Addr { return &net.TCPAddr{} }
