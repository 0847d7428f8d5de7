package vip

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"

	"github.com/vishvananda/netlink"
)

// routing is a route or a rule.
type routing interface {
	fmt.Stringer
	// identity is the same for two entries that the kernel's table would not tell apart.
	identity() string
	// state says whether the kernel has an entry with that identity, and whether it is as configured.
	state() (exists, serves bool, err error)
	add(cfg config, home iface) error
	remove() error
}

// survey is what the kernel has of the things that go with an address.
type survey struct {
	present []string
	lacking []string // absent, or not as configured
}

func (a *Agent) survey(cfg config) (s survey, failed error) {
	note := func(name string, exists, serves bool, err error) {
		if exists {
			s.present = append(s.present, name)
		}
		if !serves {
			s.lacking = append(s.lacking, name)
		}
		failed = errors.Join(failed, err)
	}
	if cfg.mac != nil {
		exists, serves, err := a.macvlanState(cfg)
		note(fmt.Sprintf("the virtual MAC %s (interface %s)", cfg.mac, cfg.macvlan()), exists, serves, err)
	}
	for _, r := range cfg.routing {
		exists, serves, err := r.state()
		note(r.String(), exists, serves, err)
	}
	return s, failed
}

// addRouting adds the routes and rules that are not there, in their order.
//
// Invariant: none of them stays if it changes the path to another node. What a set of rules and
// tables does is known to the kernel alone, so it is asked after each entry.
func (a *Agent) addRouting(cfg config, home iface) error {
	if len(cfg.routing) == 0 {
		return nil
	}
	paths := a.pathsToOthers()
	for _, r := range cfg.routing {
		_, serves, err := r.state()
		if err == nil && !serves {
			if err = r.remove(); err == nil {
				err = r.add(cfg, home)
			}
		}
		if err != nil {
			return err
		}
		if i := slices.IndexFunc(paths, path.changed); i >= 0 {
			return errors.Join(fmt.Errorf("%s would divert cluster traffic destined for the node at %s; make it more specific", r, paths[i].to), r.remove())
		}
	}
	return nil
}

// removeRouting removes the rules and routes, and checks that none is left.
func removeRouting(cfg config) (failed error) {
	for _, r := range slices.Backward(cfg.routing) {
		failed = errors.Join(failed, removeEntry(r))
	}
	return failed
}

func removeEntry(r routing) error {
	for range 3 {
		if err := r.remove(); err != nil {
			return err
		}
		if exists, _, err := r.state(); !exists {
			return err
		}
	}
	return fmt.Errorf("%s reappears each time it is removed; check whether another program manages it", r)
}

// path is how the kernel sends packets to another node.
type path struct {
	to   netip.Addr
	from net.IP // as asked; nil: the kernel chooses

	source, gateway net.IP
	index           int
}

func (a *Agent) pathsToOthers() (paths []path) {
	if a.others == nil {
		return nil
	}
	for _, to := range a.others() {
		// A new connection has no source address yet. An established one has, and rules may select by it.
		if fresh, ok := findPath(to, nil); ok {
			paths = append(paths, fresh)
			if established, ok := findPath(to, fresh.source); ok {
				paths = append(paths, established)
			}
		}
	}
	return paths
}

func findPath(to netip.Addr, from net.IP) (path, bool) {
	found, err := netlink.RouteGetWithOptions(to.AsSlice(), &netlink.RouteGetOptions{SrcAddr: from})
	if err != nil || len(found) == 0 {
		return path{}, false
	}
	return path{to: to, from: from, source: found[0].Src, gateway: found[0].Gw, index: found[0].LinkIndex}, true
}

func (p path) changed() bool {
	now, ok := findPath(p.to, p.from)
	return !ok || now.index != p.index || !now.gateway.Equal(p.gateway)
}
