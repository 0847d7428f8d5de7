package sentinel

import (
	"bufio"
	"context"
	"errors"
	"net"
	"sync"
	"time"

	"golang.org/x/net/netutil"

	"github.com/holdfast-ha/holdfast/internal/sleep"
)

const (
	maxClients  = 10_000
	loginWithin = 10 * time.Second
	writeWithin = 5 * time.Second
	lookEvery   = 50 * time.Millisecond // for a new primary
)

// View is what the server tells its clients.
type View struct {
	Name             string
	Passwords        []string // none admits everybody
	Port, ServerPort string   // of the sentinels, and of the database
	Primary          Node     // has no address before the first promotion
	Replicas         []Node
	Self             Node
	Peers            []Node // the other sentinels
}

// Node is a server or a sentinel.
type Node struct {
	Address string
	Up      bool
}

// Serve answers clients until ctx ends, and then closes the listener and all connections.
func Serve(ctx context.Context, listener net.Listener, view func() View) {
	var sessions sync.Map
	var running sync.WaitGroup
	defer running.Wait()
	listener = netutil.LimitListener(listener, maxClients)
	context.AfterFunc(ctx, func() { listener.Close() })
	last := view().Primary.Address
	running.Go(func() {
		for sleep.For(ctx, lookEvery) == nil {
			v := view()
			if !v.Primary.Up || v.Primary.Address == last {
				continue
			}
			if message := v.Name + " " + last + " " + v.ServerPort + " " + v.Primary.Address + " " + v.ServerPort; last != "" {
				for s := range sessions.Range {
					running.Go(func() { s.(*session).publish("+switch-master", message) }) // a slow client delays no other
				}
			}
			last = v.Primary.Address
		}
	})
	for ctx.Err() == nil {
		c, err := listener.Accept()
		if err != nil {
			_ = sleep.For(ctx, lookEvery) // file descriptors may become available again
			continue
		}
		s := &session{Conn: c, view: view, version: 2}
		sessions.Store(s, nil)
		running.Go(func() {
			defer sessions.Delete(s)
			defer context.AfterFunc(ctx, func() { c.Close() })()
			s.run()
		})
	}
}

// session is one client's connection.
type session struct {
	net.Conn
	view func() View

	mu            sync.Mutex
	version       int // of the protocol
	loggedIn      bool
	subscriptions []subscription
}

func (s *session) run() {
	defer s.Close()
	requests, deadline := bufio.NewReader(s), time.Now().Add(loginWithin)
	for quit := false; !quit; {
		if s.admitted(s.view()) {
			deadline = time.Time{}
		}
		_ = s.SetReadDeadline(deadline) // the read reports a closed connection
		words, err := readRequest(requests)
		s.mu.Lock()
		if errors.Is(err, errProtocol) {
			s.send(err)
		}
		if quit = err != nil; !quit && len(words) > 0 {
			var reply any
			reply, quit = s.answer(words)
			s.send(reply)
		}
		s.mu.Unlock()
	}
}

// send drops a client that does not read. The caller holds the lock.
func (s *session) send(reply any) {
	_ = s.SetWriteDeadline(time.Now().Add(writeWithin))
	if _, err := s.Write(encode(nil, reply, s.version)); err != nil {
		s.Close()
	}
}
