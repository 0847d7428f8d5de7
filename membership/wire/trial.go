package wire

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"net/netip"
	"time"

	"github.com/holdfast-ha/holdfast/internal/sleep"
	"github.com/holdfast-ha/holdfast/membership/core"
)

// A trial datagram has one of these bytes and a number, which the answer repeats.
const (
	trialRequest = 0xfe
	trialAnswer  = 0xfd
	trialSize    = 9
)

// trialPause is the time between two attempts of a trial.
const trialPause = 100 * time.Millisecond

// planned returns the route of a link as it will be when the spare addresses are in use.
func (n *Net) planned(p *peer, link int) route {
	own := n.sockets.Load()
	sockets := own.links
	if len(own.spare) > 0 {
		sockets = own.spare
	}
	if len(p.info.Spare) == 0 {
		return routeOver(sockets, p, link)
	}
	future := &peer{}
	for _, a := range p.info.Spare {
		at, _ := netip.ParseAddrPort(a) // an invalid address has no route
		future.addrs = append(future.addrs, at)
	}
	return routeOver(sockets, future, link)
}

// TrySpare checks that this node and a peer could communicate if both switched to their spare addresses. Each new
// route must carry datagrams and connections. If links are only removed, one of the others must. The peer has to
// listen for protocol. A route gets the time limit to begin working.
func (n *Net) TrySpare(ctx context.Context, to core.ID, protocol string, limit time.Duration) error {
	p := n.table.Load().byID[to]
	if p == nil {
		return fmt.Errorf("peer %d is not a member", to)
	}
	var kept []int
	var added, removed bool
	for link := range MaxLinks {
		switch now, next := routeOver(n.links(), p, link), n.planned(p, link); next {
		case route{}:
			removed = removed || now != next
		case now:
			kept = append(kept, link)
		default:
			if err := n.tryRoute(ctx, p, link, protocol, limit); err != nil {
				return err
			}
			added = true
		}
	}
	if added || !removed {
		return nil
	}
	err := errNoCommonLink
	for _, link := range kept {
		if err = n.tryRoute(ctx, p, link, protocol, limit); err == nil {
			break
		}
	}
	return err
}

var errNoCommonLink = errors.New("the two nodes have no link in common")

func (n *Net) tryRoute(ctx context.Context, p *peer, link int, protocol string, limit time.Duration) error {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	r := n.planned(p, link)
	if r.from == nil {
		return errNoCommonLink
	}
	failed := func(transport string) error {
		return fmt.Errorf("%s does not answer at %s over %s from %s", p.info.Name, r.to, transport, r.from.local.Addr())
	}
	for {
		conn, err := n.dialLink(ctx, p, link, protocol, func(ctx context.Context, _ *peer, _ int) (net.Conn, error) { return r.open(ctx) })
		if err == nil {
			conn.NetConn().Close()
			break
		}
		if sleep.For(ctx, trialPause) != nil {
			n.log.Warn("a new address does not work", "peer", p.info.Name, "why", errors.Unwrap(err))
			return failed("TCP")
		}
	}
	for number := rand.Uint64() | 1; p.pair.trials[link].Load() != number; {
		n.sendTrial(p, link, trialRequest, number)
		if sleep.For(ctx, trialPause) != nil {
			return failed("UDP")
		}
	}
	return nil
}

func (n *Net) sendTrial(p *peer, link int, kind byte, number uint64) {
	r := n.planned(p, link)
	if r.from == nil {
		return
	}
	payload := binary.BigEndian.AppendUint64([]byte{kind}, number)
	pkt := p.pair.sealer.seal(new(scratch), link, p.pair.heardLately(time.Since(n.began)), payload)
	_ = r.from.bare.send(pkt, r.to) // the request is repeated
}

// receiveTrial handles a payload if it belongs to a trial, and reports whether it does.
func (n *Net) receiveTrial(p *peer, link int, payload []byte) bool {
	if len(payload) != trialSize {
		return false
	}
	switch number := binary.BigEndian.Uint64(payload[1:]); payload[0] {
	case trialRequest:
		n.sendTrial(p, link, trialAnswer, number)
	case trialAnswer:
		p.pair.trials[link].Store(number)
	default:
		return false
	}
	return true
}
