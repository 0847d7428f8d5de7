package vip

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"sync"
	"time"

	"github.com/vishvananda/netlink"
	"github.com/vishvananda/netlink/nl"
	"golang.org/x/sys/unix"
)

// repeats are the times after the first announcement at which it is repeated. The early ones
// are for frames that get lost. The late ones are for a switch port that does not forward yet:
// the spanning tree protocol takes up to 30 s for that.
var repeats = [...]time.Duration{
	200 * time.Millisecond, 400 * time.Millisecond, 800 * time.Millisecond, 1600 * time.Millisecond, 5 * time.Second, 30 * time.Second,
}

// nextRepeat is the time of the announcement that follows the one at last. It is 0 if none does.
func nextRepeat(last, every time.Duration) (next time.Duration) {
	if every > 0 {
		next = (last/every + 1) * every
	}
	for _, at := range repeats {
		if at > last && (next == 0 || at < next) {
			return at
		}
	}
	return next
}

// Announce tells the neighbours again where the addresses are that this agent holds, as after a
// split of the network has healed. It returns after the first announcement of each, with the
// errors of those; the usual repetitions follow.
func (a *Agent) Announce(ctx context.Context) error {
	var failed error
	for _, c := range a.allClaims() {
		if err := c.acquire(ctx); err != nil {
			return err
		}
		var err error
		if c.wanted {
			err = a.tryInside(c.announce)
		}
		c.release()
		if err != nil {
			failed = fmt.Errorf("%w (and perhaps others)", err)
		}
	}
	open := a.namespaces.useOpen(everyNamespace)
	defer a.namespaces.release(open...)
	for _, n := range open {
		failed = errors.Join(failed, n.agent.Announce(ctx))
	}
	return failed
}

// announce tells the neighbours now, and starts the repetitions. The caller holds the claim.
func (c *claim) announce() error {
	c.silence()
	a, cfg := c.agent, *c.cfg
	if cfg.mac == nil {
		cfg.iface = c.place.iface.name
	} else {
		cfg.iface = cfg.macvlan()
	}
	err := a.announceOnce(cfg)
	ctx, cancel := context.WithCancel(a.life)
	c.stopAnn, c.annDone = cancel, a.repeat(ctx, cancel, cfg)
	return err
}

// repeat announces at the times of nextRepeat until ctx ends, and cancels it after the last one. The channel is
// closed when no announcement is under way or to come. Between two of them it has no goroutine, for thousands
// of addresses may move at once.
func (a *Agent) repeat(ctx context.Context, cancel func(), cfg config) chan struct{} {
	var mu sync.Mutex // held during an announcement
	var timer *time.Timer
	mu.Lock()
	defer mu.Unlock()
	at := nextRepeat(0, cfg.announceEvery)
	timer = time.AfterFunc(at, func() {
		mu.Lock()
		defer mu.Unlock()
		if ctx.Err() != nil {
			return
		}
		if err := a.tryInside(func() error { return a.announceOnce(cfg) }); err != nil {
			a.log.Debug("cannot announce the address to the network", "address", cfg.ip, "error", err)
		}
		if next := nextRepeat(at, cfg.announceEvery); next > 0 {
			timer.Reset(next - at)
			at = next
		} else {
			cancel()
		}
	})
	done := make(chan struct{})
	a.busy.Add(1)
	context.AfterFunc(ctx, func() {
		mu.Lock()
		defer mu.Unlock()
		timer.Stop()
		close(done)
		a.busy.Done()
	})
	return done
}

// announceOnce announces the address from cfg.iface.
//
// Invariant: an address that is not here is not announced. Somebody may have moved it by hand,
// and the announcement would draw its traffic to this node.
func (a *Agent) announceOnce(cfg config) error {
	i, held, err := a.holder(cfg)
	if !held {
		return err
	}
	return a.speaker.announce(i, cfg.ip)
}

// holder reads the interface anew, for its MAC may have changed, as a bond's does. It says whether it has the
// address without reading all addresses: the IPv4 table is kept, and the kernel can be asked for a single IPv6 address.
func (a *Agent) holder(cfg config) (i iface, held bool, err error) {
	if cfg.ip.Is4() {
		table, err := a.tables.read(cfg.ip)
		if here := (config{ip: cfg.ip, iface: cfg.iface}).holders(table); len(here) > 0 {
			return here[0].iface, true, nil
		}
		return iface{}, false, err
	}
	link, err := netlink.LinkByName(cfg.iface)
	if err != nil {
		return iface{}, false, fmt.Errorf("interface %s: %w", cfg.iface, err)
	}
	i = ifaceOf(link)
	req := nl.NewNetlinkRequest(unix.RTM_GETADDR, 0)
	addressMessage(req, i.index, netip.PrefixFrom(cfg.ip, 0))
	_, err = req.Execute(unix.NETLINK_ROUTE, unix.RTM_NEWADDR)
	if errors.Is(err, unix.EADDRNOTAVAIL) {
		return i, false, nil
	}
	return i, err == nil, err
}

// silence ends the announcements and waits for their end.
func (c *claim) silence() {
	if c.stopAnn != nil {
		c.stopAnn()
		<-c.annDone
		c.stopAnn = nil
	}
}
