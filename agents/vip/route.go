package vip

import (
	"cmp"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"
)

// route is a route that comes and goes with the address. In the kernel it carries our protocol
// number, so that the host's own routes are never taken for it.
type route struct {
	text     string
	family   int
	kind     int          // RTN_…
	to       netip.Prefix // not valid: default
	via, src netip.Addr
	dev      string
	table    int
	metric   int
	mtu      int
	scope    string
	onlink   bool
}

var (
	routeKinds  = map[string]int{"unicast": unix.RTN_UNICAST, "blackhole": unix.RTN_BLACKHOLE, "unreachable": unix.RTN_UNREACHABLE, "prohibit": unix.RTN_PROHIBIT}
	routeScopes = map[string]netlink.Scope{"global": netlink.SCOPE_UNIVERSE, "link": netlink.SCOPE_LINK, "host": netlink.SCOPE_HOST}
)

// defaultMetric6 is the metric that the kernel gives an IPv6 route without one.
const defaultMetric6 = 1024

// parseRoute reads a route as "ip route add" takes it. One that names no address has the family of ip.
func parseRoute(text string, ip netip.Addr) (route, error) {
	r := route{text: text, kind: unix.RTN_UNICAST, table: unix.RT_TABLE_MAIN}
	w := &words{rest: strings.Fields(text)}
	destinations := 0
	for w.more() {
		switch word := w.next(""); {
		case r.option(w, word):
		case word == "to":
		case word == "default" || strings.ContainsAny(word, ".:"):
			r.to = w.network(word)
			destinations++
		default:
			w.fail("%q is not supported; use via, dev, src, table, metric, mtu, scope and onlink", word)
		}
	}
	if destinations != 1 {
		w.fail("a route needs exactly one destination, such as default or 192.0.2.0/24")
	}
	if r.kind != unix.RTN_UNICAST && (r.via.IsValid() || r.dev != "") {
		w.fail("a route that discards packets cannot have via or dev")
	}
	if r.family = cmp.Or(w.family, familyOf(ip)); r.family == unix.AF_INET6 {
		r.metric = cmp.Or(r.metric, defaultMetric6)
	}
	return r, w.err
}

// option reads a word other than the destination, and reports whether it is known.
func (r *route) option(w *words, word string) bool {
	switch word {
	case "via":
		r.via = w.address(w.next(word))
	case "src":
		r.src = w.address(w.next(word))
	case "dev":
		r.dev = w.device(word)
	case "table":
		r.table = w.table(word)
	case "metric", "priority", "preference":
		r.metric = int(w.number(word, w.next(word), 31))
	case "mtu":
		r.mtu = int(w.number(word, w.next(word), 16))
	case "onlink":
		r.onlink = true
	case "scope":
		r.scope = w.next(word)
		if _, ok := routeScopes[r.scope]; !ok {
			w.fail("scope %q must be global, link or host", r.scope)
		}
	default:
		r.kind = cmp.Or(routeKinds[word], r.kind)
		return routeKinds[word] != 0
	}
	return true
}

func (r route) String() string { return fmt.Sprintf("the route %q", r.text) }

// identity is what tells our routes apart in the kernel.
func (r route) identity() string {
	to := r.to
	if !to.IsValid() {
		to = r.everywhere()
	}
	return fmt.Sprintf("route to %s in table %d with metric %d", to, r.table, r.metric)
}

func (r route) everywhere() netip.Prefix {
	if r.family == unix.AF_INET {
		return netip.PrefixFrom(netip.IPv4Unspecified(), 0)
	}
	return netip.PrefixFrom(netip.IPv6Unspecified(), 0)
}

// inKernel lists the kernel's entries with the route's identity.
func (r route) inKernel() ([]netlink.Route, error) {
	all, err := undisturbed(func() ([]netlink.Route, error) {
		return netlink.RouteListFiltered(r.family, &netlink.Route{Table: r.table, Protocol: protocol}, netlink.RT_FILTER_TABLE|netlink.RT_FILTER_PROTOCOL)
	})
	if err != nil {
		return nil, fmt.Errorf("cannot read the kernel's routes: %w", err)
	}
	return slices.DeleteFunc(all, func(k netlink.Route) bool { return k.Priority != r.metric || !sameNetwork(k.Dst, r.to) }), nil
}

func (r route) state() (exists, serves bool, err error) {
	found, err := r.inKernel()
	return len(found) > 0, slices.ContainsFunc(found, func(k netlink.Route) bool {
		via, _ := netip.AddrFromSlice(k.Gw)
		return k.Type == r.kind && via.Unmap() == r.via
	}), err
}

// add puts the route into the kernel. An IPv4 route goes in front of one of the host's with the
// same metric, which counts again after the stop. IPv6 would merge the two, so that is refused.
func (r route) add(cfg config, home iface) error {
	k := &netlink.Route{
		Family: r.family, Type: r.kind, Dst: ipNet(cmp.Or(r.to, r.everywhere())), Gw: r.via.AsSlice(), Src: r.src.AsSlice(),
		Table: r.table, Priority: r.metric, MTU: r.mtu, Protocol: protocol, Scope: routeScopes[r.scope],
	}
	direct := r.kind == unix.RTN_UNICAST && !r.via.IsValid()
	if direct && r.scope == "" && r.family == unix.AF_INET {
		k.Scope = netlink.SCOPE_LINK
	}
	if r.onlink {
		k.Flags = unix.RTNH_F_ONLINK
	}
	dev := r.dev
	if direct || r.onlink || r.via.IsLinkLocalUnicast() {
		dev = cmp.Or(dev, home.name)
	}
	err := addRoute(k, dev)
	if unreachable(err) && cfg.mac != nil && dev == cfg.iface { // the gateway's network came with the address
		err = addRoute(k, cfg.macvlan())
	}
	switch {
	case unreachable(err):
		return fmt.Errorf("cannot add %s: its gateway is not in any network of this node", r)
	case errors.Is(err, unix.EEXIST):
		return fmt.Errorf("cannot add %s: this node already has a route to that destination with the same metric; use another metric", r)
	case err != nil:
		return fmt.Errorf("cannot add %s: %w", r, err)
	}
	return nil
}

func unreachable(err error) bool {
	return errors.Is(err, unix.ENETUNREACH) || errors.Is(err, unix.EHOSTUNREACH)
}

func addRoute(k *netlink.Route, dev string) error {
	if dev != "" {
		link, err := netlink.LinkByName(dev)
		if err != nil {
			return fmt.Errorf("interface %s: %w", dev, err)
		}
		k.LinkIndex = link.Attrs().Index
	}
	if k.Family == unix.AF_INET {
		return netlink.RouteAddEcmp(k) // NLM_F_CREATE alone, as "ip route prepend"
	}
	return netlink.RouteAdd(k)
}

func (r route) remove() error {
	found, err := r.inKernel()
	for _, k := range found {
		entry := &netlink.Route{
			Family: r.family, Type: k.Type, Dst: ipNet(cmp.Or(r.to, r.everywhere())), Scope: k.Scope, Table: r.table, Priority: r.metric, Protocol: protocol,
		}
		if failed := netlink.RouteDel(entry); failed != nil && !errors.Is(failed, unix.ESRCH) {
			err = fmt.Errorf("cannot remove %s: %w", r, failed)
		}
	}
	return err
}
