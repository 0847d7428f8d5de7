package core

import (
	"cmp"
	"slices"
	"time"
)

// Messages to a member use one link. Heartbeats use all links, so that the state of each is
// known. The link in use is the healthy one with the highest priority. When it fails, or is
// degraded while another is healthy, the next one takes over at once. A failed link is used
// again only after it has been healthy for returnTime, so a flapping link causes at most
// one switch.

// returnTime is longer than a network switch takes to boot; its ports come up before they
// forward.
const returnTime = 10 * time.Second

// path is a link to one member as the choice sees it.
type path struct {
	priority int
	up       bool
	well     bool      // up, and not degraded
	since    time.Time // when well last changed
	failed   bool      // it has failed during the member's current incarnation
}

// note takes what the detector found out about the link.
func (p *path) note(now time.Time, up, degraded bool) {
	well := up && !degraded
	if p.well && !well {
		p.failed = true
	}
	if p.well != well {
		p.since = now
	}
	p.up, p.well = up, well
}

func (p path) trusted(now time.Time) bool {
	return p.well && (!p.failed || now.Sub(p.since) >= returnTime)
}

// rank lists the links from the best to the worst.
func rank(now time.Time, paths []path) []int {
	order := make([]int, len(paths))
	for i := range order {
		order[i] = i
	}
	yes := func(b bool) int { return int(bit(b, 1)) }
	slices.SortStableFunc(order, func(i, j int) int {
		a, b := paths[i], paths[j]
		return cmp.Or(
			yes(b.up)-yes(a.up), yes(b.well)-yes(a.well), yes(b.trusted(now))-yes(a.trusted(now)), b.priority-a.priority,
		)
	})
	return order
}

// choose returns the links in the order in which they are to be tried; the first is
// the one in use. used is the one so far, -1 for none.
func choose(now time.Time, paths []path, used int) []int {
	order := rank(now, paths)
	if used < 0 || used >= len(paths) || order[0] == used {
		return order
	}
	is, best := paths[used], paths[order[0]]
	preferred := best.priority > is.priority || best.priority == is.priority && order[0] < used
	if is.up && is.well == best.well && !(preferred && best.trusted(now)) {
		i := slices.Index(order, used)
		order = slices.Insert(slices.Delete(order, i, i+1), 0, used)
	}
	return order
}
