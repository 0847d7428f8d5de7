package balance

import (
	"net/netip"
	"sync"
	"time"

	"github.com/vishvananda/netlink"
)

// A virtual server starts before the addresses of its group and stops after them, and one of those
// may be the director's only way to the servers. Checks that fail meanwhile say nothing about them.
const (
	startGrace  = 30 * time.Second // for a route to come after the first check of a server
	changeGrace = 10 * time.Second // for the stop to come after a route has gone
	linkGrace   = time.Second      // for neighbours to learn of a new address
)

// route is how this node sends to a server. The zero value means that it cannot.
type route struct {
	link            int
	source, gateway netip.Addr
	network         netip.Prefix // around the server, if it is behind a gateway, which may not lead everywhere
}

// routeTo asks in a goroutine of its own: the library has a buffer of 64 KiB on the stack, which each probe would keep.
func routeTo(server netip.Addr) route {
	var found []netlink.Route
	var err error
	var asked sync.WaitGroup
	asked.Go(func() { found, err = netlink.RouteGet(server.AsSlice()) })
	asked.Wait()
	if err != nil || len(found) == 0 {
		return route{}
	}
	r := route{link: found[0].LinkIndex}
	r.source, _ = netip.AddrFromSlice(found[0].Src)
	if r.gateway, _ = netip.AddrFromSlice(found[0].Gw); r.gateway.IsValid() {
		r.network = netip.PrefixFrom(server, map[bool]int{true: 24, false: 64}[server.Is4()]).Masked()
	}
	return r
}

// direct reports whether the server is on this node or on one of its links.
func (r route) direct() bool { return r != route{} && !r.gateway.IsValid() }

// reach is what a probe knows of the route to its server. It is pure.
type reach struct {
	route    route
	changed  time.Time // when the route was first seen; zero if it was there from the beginning
	seen     time.Time // when the kernel was last asked
	deadline time.Time // from then on every failure counts
}

func newReach(r route, now time.Time) reach { return reach{route: r, deadline: now.Add(startGrace)} }

// see notes the present route.
func (r *reach) see(present route, now time.Time) {
	if r.seen = now; present == r.route {
		return
	}
	r.route, r.changed = present, now
	if end := now.Add(changeGrace); end.After(r.deadline) {
		r.deadline = end
	}
}

// stale reports whether to ask for the route although the checks pass. A change that is first seen with a failure
// excuses that failure, so it has to be seen before: an IPv6 address of the group becomes the route's source.
func (r *reach) stale(now time.Time) bool {
	return now.Before(r.deadline) || now.Sub(r.seen) >= changeGrace
}

// blames reports whether a failed check counts against the server. proven says since when checks
// have passed over each route.
func (r *reach) blames(asked time.Time, proven map[route]time.Time) bool {
	passed, works := proven[r.route]
	switch {
	case asked.Before(r.changed):
		return false
	case works && asked.After(passed), r.route.direct() && asked.After(r.changed.Add(linkGrace)):
		return true
	}
	return asked.After(r.deadline)
}
