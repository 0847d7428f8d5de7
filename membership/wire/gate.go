package wire

import (
	"net"
	"net/netip"
	"sync"

	"github.com/holdfast-ha/holdfast/membership/core"
)

// Limits on unauthenticated callers.
const (
	maxGreetings     = 2 * core.MemberLimit // handshakes at a time
	maxGreetingsFrom = 32                   // from one address
	maxJoins         = core.MemberLimit     // joins at a time: a whole cluster may be told to form at once
)

// gate bounds what unauthenticated peers may keep busy. The zero value is ready.
type gate struct {
	mu    sync.Mutex
	total int
	from  map[netip.Addr]int
	joins int
}

// enter takes a place for a handshake; leave gives it back.
func (g *gate) enter(source netip.Addr) bool {
	return g.enterWithin(source, maxGreetings, maxGreetingsFrom)
}

func (g *gate) enterWithin(source netip.Addr, total, fromOne int) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.total >= total || g.from[source] >= fromOne {
		return false
	}
	if g.from == nil {
		g.from = make(map[netip.Addr]int)
	}
	g.total++
	g.from[source]++
	return true
}

func (g *gate) leave(source netip.Addr) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.total--
	if g.from[source]--; g.from[source] == 0 {
		delete(g.from, source)
	}
}

// enterJoin takes a place for a join; leaveJoin gives it back.
func (g *gate) enterJoin() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.joins >= maxJoins {
		return false
	}
	g.joins++
	return true
}

func (g *gate) leaveJoin() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.joins--
}

// sourceOf is the address of a connection's other end.
func sourceOf(c net.Conn) netip.Addr {
	tcp, isTCP := c.RemoteAddr().(*net.TCPAddr)
	if !isTCP {
		return netip.Addr{}
	}
	return tcp.AddrPort().Addr().Unmap()
}
