package vip

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/internal/outcome"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/secondaries"
)

// atOnce is how long a place may take to be found while nobody can have taken an address
// that was released when the start was ordered.
const atOnce = 100 * time.Millisecond

// start brings the address here.
func (a *Agent) start(ctx context.Context, c *claim, cfg config) agents.Result {
	if err := c.acquire(ctx); err != nil {
		return outcome.Of(agents.ErrGeneric, "another operation on %s is still in progress", cfg.ip)
	}
	defer c.release()
	began := time.Now()
	spot, r := c.awaitSpot(ctx, cfg)
	if r.Code != agents.OK {
		return r
	}
	cfg.released = cfg.released && time.Since(began) < atOnce
	if !spot.held {
		if r := a.cutsOff(cfg, spot.place, spot.table); r.Code != agents.OK {
			return r
		}
		if r := a.bring(ctx, cfg, spot); r.Code != agents.OK {
			return r
		}
	}
	if err := a.complete(cfg, spot.place, spot.held); err != nil {
		c.drop()
		if r := a.removeAll(cfg); r.Code != agents.OK {
			return outcome.Of(agents.ErrGeneric, "%v; %s", err, r.Reason)
		}
		return outcome.Of(agents.ErrGeneric, "%v", err)
	}
	c.hold(spot.place, cfg)
	if err := c.announce(); err != nil {
		a.log.Warn("the address is on this node, but could not be announced", "address", cfg.ip, "error", err)
	}
	return outcome.OK()
}

// bring looks for a rival and adds the address.
func (a *Agent) bring(ctx context.Context, cfg config, p spot) agents.Result {
	if cfg.checkDuplicate && !cfg.released && p.iface.speaks() && p.iface.up() {
		questions := probes
		if cfg.letGo {
			questions = 1 // for a machine outside of the cluster that took it this very moment
		}
		if err := seekRival(ctx, p.iface, cfg.ip, ownMACs(p.table), questions); err != nil {
			return outcome.Of(agents.ErrGeneric, "%v", err)
		}
	}
	if err := ctx.Err(); err != nil {
		return outcome.Of(agents.ErrGeneric, "cancelled before the address was added")
	}
	if cfg.ip.Is4() {
		if err := secondaries.Keep(p.iface.name); err != nil {
			a.log.Debug("promote_secondaries could not be set", "interface", p.iface.name, "error", err)
		}
	}
	if err := a.put(cfg, p.place); err != nil {
		if cfg.mac != nil {
			err = errors.Join(err, a.removeMacvlan(cfg))
		}
		return outcome.Of(agents.ErrGeneric, "%v", err)
	}
	if ctx.Err() == nil {
		return outcome.OK()
	}
	// Nobody believes in this start any longer: leave nothing behind.
	if r := a.removeAll(cfg); r.Code != agents.OK {
		return r
	}
	return outcome.Of(agents.ErrGeneric, "the start was cancelled, and the address was removed again")
}

// put adds the address, with a virtual MAC on its macvlan.
func (a *Agent) put(cfg config, p place) (err error) {
	if cfg.mac != nil {
		if p.iface, err = a.addMacvlan(cfg, p.iface); err != nil {
			return err
		}
	}
	return addAddress(p, cfg.ip, cfg.label, cfg.deprecated)
}

// complete adds what is lacking of the things that go with the address. One that was found
// here may be without its virtual MAC.
func (a *Agent) complete(cfg config, p place, found bool) error {
	if found && cfg.mac != nil {
		table, err := a.table(cfg)
		if err != nil {
			return err
		}
		own, _ := cfg.locate(table)
		p.connected = own.connected
		if err := delAddress(p.iface.index, netip.PrefixFrom(cfg.ip, p.prefix)); err != nil {
			return fmt.Errorf("cannot move %s from %s to its virtual MAC: %w", cfg.ip, p.iface.name, err)
		}
		if err := a.put(cfg, p); err != nil {
			return err
		}
	}
	return a.addRouting(cfg, p.iface)
}

// stop takes the address away.
func (a *Agent) stop(ctx context.Context, c *claim, cfg config) agents.Result {
	if err := c.acquire(ctx); err != nil {
		return outcome.Of(agents.ErrGeneric, "another operation on %s is still in progress", cfg.ip)
	}
	defer c.release()
	if c.ours.Load() && !cfg.returns {
		c.resetConnections()
		defer a.clients.poke()
		defer c.left.Store(true)
	}
	c.drop()
	c.stopper = cfg.resource
	return a.removeAll(cfg)
}

// removeAll removes the address and all that goes with it. What fails does not keep the rest here.
func (a *Agent) removeAll(cfg config) agents.Result {
	failed := removeRouting(cfg)
	if cfg.mac != nil {
		failed = errors.Join(failed, a.removeMacvlan(cfg))
	}
	if r := a.removeAddress(cfg); r.Code != agents.OK || failed == nil {
		return r
	}
	return outcome.Of(agents.ErrGeneric, "%v", failed)
}

// removeAddress deletes every entry of the address, and looks that none is left.
func (a *Agent) removeAddress(cfg config) agents.Result {
	for range 3 { // somebody may add it while we delete; not for ever
		table, err := a.table(cfg)
		if err != nil {
			return outcome.Of(agents.ErrGeneric, "%v", err)
		}
		here := cfg.holders(table)
		if len(here) == 0 {
			return outcome.OK()
		}
		for _, f := range here {
			forgetNeighbour(f.iface.index, cfg.ip)
			if cfg.ip.Is4() {
				_ = secondaries.Keep(f.iface.name) // sysctl.d may have undone it since the start; the address must go either way
			}
			if err := delAddress(f.iface.index, f.entry.prefix); err != nil {
				return outcome.Of(agents.ErrGeneric, "cannot remove %s from %s: %v", f.entry.prefix, f.iface.name, err)
			}
		}
	}
	return outcome.Of(agents.ErrGeneric, "%s reappears each time it is removed; check whether another program manages it", cfg.ip)
}

// monitor looks at the kernel's table.
func (a *Agent) monitor(_ context.Context, c *claim, cfg config) agents.Result {
	table, err := a.table(cfg)
	if err != nil {
		return outcome.Of(agents.ErrGeneric, "%v", err)
	}
	s := cfg.spot(table)
	c.noteSpot(s)
	if c.tolerated(cfg, s) > 0 {
		return outcome.OK() // routes that the kernel has deleted with the link are restored when it returns
	}
	r := cfg.judge(table)
	if r.Code == agents.NotRunning && s.missing != nil && c.placed.Load() { // it went with its interface
		r.Reason, r.Lacks = s.missing.Error(), true
	}
	with, err := a.survey(cfg)
	if err == nil && r.Code == agents.OK {
		err = a.keepSysctls(cfg)
	}
	switch {
	case err != nil:
		return outcome.Of(agents.ErrGeneric, "%v", err)
	case r.Code == agents.OK && len(with.lacking) > 0:
		return outcome.Of(agents.ErrGeneric, "%s is on this node, but %s is missing or was changed", cfg.ip, with.lacking[0])
	case r.Code == agents.NotRunning && len(with.present) > 0: // only a stop removes it
		r.Code, r.Reason = agents.ErrGeneric, fmt.Sprintf("%s is not on this node, but %s still exists", cfg.ip, with.present[0])
	}
	return r
}

// judge says what the table means for the address.
func (cfg config) judge(table []iface) agents.Result {
	here := cfg.holders(table)
	if len(here) == 0 {
		r := outcome.Of(agents.NotRunning, "")
		if other := cfg.elsewhere(table); other != "" {
			r.Reason = fmt.Sprintf("%s is on %s, not on %s", cfg.ip, other, cfg.iface)
		}
		return r
	}
	if len(here) > 1 {
		on := lists.Map(here, func(f found) string { return f.iface.name })
		return outcome.Of(agents.ErrGeneric, "%s is on this node more than once: on %s", cfg.ip, strings.Join(on, " and "))
	}
	if f := here[0]; f.entry.flags&unix.IFA_F_DADFAILED != 0 {
		return outcome.Of(agents.ErrGeneric, "%s on %s is a duplicate: the kernel detected another machine with the same address", cfg.ip, f.iface.name)
	}
	if f := here[0]; cfg.checkLink && !f.iface.up() {
		return lacking(outcome.Of(agents.ErrGeneric, "%s", noLink(f.iface)))
	}
	if trouble := cfg.trackedTrouble(table); trouble != "" {
		return lacking(outcome.Of(agents.ErrGeneric, "%s", trouble))
	}
	return outcome.OK()
}

// trackedTrouble describes the first tracked interface that cannot pass traffic.
func (cfg config) trackedTrouble(table []iface) string {
	for _, name := range cfg.tracked {
		switch at := indexOf(table, name); {
		case at < 0:
			return fmt.Sprintf("tracked interface %s does not exist", name)
		case !table[at].up():
			return "tracked " + noLink(table[at])
		}
	}
	return ""
}

func noLink(i iface) string {
	if i.flags&unix.IFF_UP == 0 {
		return fmt.Sprintf("interface %s is down; run ip link set %s up", i.name, i.name)
	}
	return fmt.Sprintf("interface %s has no carrier", i.name)
}
