package control

import (
	"fmt"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// A service that dies as soon as it runs would be started again some ten times a second,
// for ever, and each round is written to the log. So restarts back off: no pause for the
// first failures, then some seconds' worth of short ones, then longer ones up to a minute.
// A service that has run for a while is started at once.
const (
	crashLoopWindow = 10 * time.Second // a service that runs longer is not crash-looping
	noPause         = 3                // failures in a row before the first pause
	shortPause      = time.Second
	shortPauses     = 24 // failures in a row before the pauses grow
	longPause       = time.Minute
)

// crashes are the failures in a row of a resource on a node, as this node has seen them
// (see waitTimers for why by its own clock).
type crashes struct {
	count int64 // of the state
	row   int
	since time.Time // of the first one
	at    time.Time // of the last one
}

// pause is how long nothing is started after so many failures in a row.
func (c crashes) pause() time.Duration {
	switch {
	case c.row <= noPause:
		return 0
	case c.row <= shortPauses:
		return shortPause
	}
	return min(shortPause<<min(c.row-shortPauses, 10), longPause)
}

// loopsUntil is when a crash loop is over unless there is another failure; zero if there is none.
func (c crashes) loopsUntil() time.Time {
	if c.row <= noPause {
		return time.Time{}
	}
	return c.at.Add(c.pause() + crashLoopWindow)
}

// pauses are by node and history name.
type pauses map[string]crashes

// observe takes note of new failures. It is done while following too: a new leader does not
// begin to count anew.
func (p pauses) observe(now time.Time, was, is *state.State) {
	if was.Config.Version != is.Config.Version { // the change may have mended the cause
		for key, c := range p {
			if over := now.Add(-c.pause()); over.Before(c.at) {
				c.at = over
				p[key] = c
			}
		}
	}
	for name, n := range is.Nodes {
		if was.Nodes[name] == n {
			continue
		}
		sums := map[string]int64{}
		for key, f := range n.Failures {
			rsc, _, _ := strings.Cut(key, "#")
			sums[name+" "+rsc] += f.Count
		}
		for key := range p {
			if strings.HasPrefix(key, name+" ") && sums[key] == 0 {
				delete(p, key) // cleaned up
			}
		}
		for key, sum := range sums {
			c, known := p[key]
			switch {
			case sum <= c.count:
			case known && now.Sub(c.at)-c.pause() < crashLoopWindow:
				c.row, c.at = c.row+1, now
			default:
				c.row, c.since, c.at = 1, now, now
			}
			c.count = sum
			p[key] = c
		}
	}
}

// Pauses are those in force, as this node has seen the failures; every node has seen
// them, whether it leads or not.
func (c *Controller) Pauses(now time.Time) []decide.Pause {
	var list []decide.Pause
	for _, key := range mapkeys.Sorted(c.pauses) {
		if one := c.pauses[key]; now.Before(one.at.Add(one.pause())) {
			node, name, _ := strings.Cut(key, " ")
			list = append(list, decide.Pause{Resource: name, Node: node, Failures: one.row, Until: one.at.Add(one.pause())})
		}
	}
	return list
}

// CrashLoops are those that go on, as this node has seen the failures.
func (c *Controller) CrashLoops(now time.Time) []decide.CrashLoop {
	var list []decide.CrashLoop
	for _, key := range mapkeys.Sorted(c.pauses) {
		one := c.pauses[key]
		if until := one.loopsUntil(); now.Before(until) {
			node, name, _ := strings.Cut(key, " ")
			list = append(list, decide.CrashLoop{Resource: name, Node: node, Since: one.since, Until: until})
		}
	}
	return list
}

// pausing says whether a start has to wait because the resource has died too often there just
// now, and has the controller look again when that is over.
func (t *turn) pausing(d *decide.Decision, a policy.Action) bool {
	if a.Task != policy.TaskStart {
		return false
	}
	c := t.c.pauses[a.Node+" "+decide.HistoryName(a)]
	until := c.at.Add(c.pause())
	if !t.now.Before(until) {
		return false
	}
	loops := func(node string) bool { return !t.c.pauses[node+" "+decide.HistoryName(a)].loopsUntil().Before(t.now) }
	if c.pause() > shortPause && decide.HoldsUpOthers(d, a, loops) {
		until = c.at.Add(shortPause)
		if t.now.Before(until) {
			t.wake(until)
		}
		return t.now.Before(until)
	}
	t.wake(until)
	if said := fmt.Sprint(a.Node, " ", decide.HistoryName(a), " ", c.row); c.pause() > shortPause && t.c.paused != said {
		t.c.paused = said
		t.note("the start of %s on %s is delayed by %v: the resource has failed %d times in a row", a.Resource, a.Node, c.pause(), c.row)
	}
	return true
}
