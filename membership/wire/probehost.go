package wire

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"syscall"

	"github.com/holdfast-ha/holdfast/membership/core"
	"github.com/holdfast-ha/holdfast/membership/identity"
)

// answered is the error of a connection that failed after the other machine had accepted it.
type answered struct{ error }

func (a answered) Unwrap() error { return a.error }

// ProbeHost tries all links to a peer at the same time and says how its machine answered, or ""
// when nothing came back from any of its addresses. Whatever does come back is sent by a
// machine that has power: a handshake, one that ends with a refusal, and also the reset with
// which a kernel says that no daemon listens.
//
// Only silence is compatible with a machine that is off. It does not prove it.
func (n *Net) ProbeHost(ctx context.Context, to core.ID) string {
	p := n.table.Load().byID[to]
	if p == nil {
		return ""
	}
	answers := make(chan string)
	asked := 0
	for link, l := range n.links() {
		addr, has := p.addr(link)
		if !has {
			continue
		}
		if n.spawn(func(context.Context) {
			conn, err := n.dialLink(ctx, p, link, PeerProtocol, n.openDirectly)
			if conn != nil {
				conn.NetConn().Close()
			}
			foreign := isHere(addr.Addr()) || errors.Is(err, syscall.ECONNREFUSED) && firewallRejects(l.local.Addr(), addr)
			answers <- answerOf(err, addr.String(), foreign)
		}) {
			asked++
		}
	}
	var all []string
	for range asked {
		if text := <-answers; text != "" {
			all = append(all, text)
		}
	}
	slices.Sort(all)
	return strings.Join(all, "; ")
}

// answerOf says what the outcome of a connection tells about the machine behind an address,
// or "". foreign says that a refusal comes from this machine or from a firewall.
func answerOf(err error, address string, foreign bool) string {
	var a answered
	switch {
	case err == nil:
		return "it answers at " + address
	case identity.IsRefusal(err):
		return "it answers at " + address + ", and refuses this node's certificate"
	case errors.As(err, &a):
		return fmt.Sprintf("an unidentified service answers at %s (%v)", address, a.error)
	case errors.Is(err, syscall.ECONNREFUSED) && !foreign:
		return "its machine answers at " + address + ", but no daemon listens there (or a firewall rejects the connection)"
	}
	return ""
}

// Refused says whether a peer proved to be that member and refused this node's certificate,
// at the last contact that there was. Such a peer counts this node as no member: it was
// removed, or that one has not heard yet that it joined.
func (n *Net) Refused(by core.ID) bool {
	p := n.table.Load().byID[by]
	if p == nil {
		return false
	}
	p.out.mu.Lock()
	defer p.out.mu.Unlock()
	return p.out.refused
}
