package vip

import (
	"context"
	"fmt"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/internal/outcome"
	"github.com/holdfast-ha/holdfast/internal/sleep"
)

// spot is where the address belongs, or is already, as the table has it now.
type spot struct {
	place
	table []iface
	held  bool // it is there

	missing error  // there is no such place on this node
	trouble string // why the place, or the address, can not be used as it is
	passing bool   // the trouble may pass by itself: a link comes back
}

func (c config) takenBy(other string) string {
	return fmt.Sprintf("%s is already assigned to %s on this node", c.ip, other)
}

// spot finds the address's place in the table.
func (c config) spot(table []iface) spot {
	s := spot{table: table}
	if other := c.elsewhere(table); other != "" {
		s.trouble = c.takenBy(other) + "; if it is the machine's own address, use another address; if it is a leftover, remove it"
		return s
	}
	s.place, s.missing = c.locate(table)
	if here := c.holders(table); len(here) > 0 {
		s.place = place{iface: here[0].iface, prefix: here[0].entry.prefix.Bits()}
		s.held, s.missing = true, nil
	}
	switch {
	case s.missing != nil:
	case isBroadcast(c.ip, s.prefix):
		s.missing = fmt.Errorf("parameter ip: %s is the broadcast address of the network of %s; use another address", c.ip, s.iface.name)
	case c.checkLink && !s.iface.up():
		s.trouble, s.passing = noLink(s.iface), true
	default:
		s.trouble = c.trackedTrouble(table)
		s.passing = s.trouble != ""
	}
	return s
}

// noteSpot remembers that the address has had a place on this node.
func (c *claim) noteSpot(s spot) {
	if s.missing == nil {
		c.placed.Store(true)
	}
}

// linkWait is how long a start waits by default for a link that is down. The host's network
// may be restarting, which is over in a moment. If it takes longer, it is another
// node's turn, and Await tells when this one can have the address again.
const linkWait = 3 * time.Second

// awaitSpot finds the place for a start. What was here before, the interface and
// its carrier, is awaited for a moment. With link-wait, so is an interface that is yet to come.
func (c *claim) awaitSpot(ctx context.Context, cfg config) (spot, agents.Result) {
	wait := cfg.linkWait
	if deadline, ok := ctx.Deadline(); ok {
		wait = min(wait, time.Until(deadline)/2)
	}
	until := time.Now().Add(wait - c.holdDown.spent(time.Now()))
	pause := 10 * time.Millisecond
	for {
		table, err := c.agent.table(cfg)
		if err != nil {
			return spot{}, outcome.Of(agents.ErrGeneric, "%v", err)
		}
		s := cfg.spot(table)
		c.noteSpot(s)
		if s.missing == nil && s.trouble == "" {
			return s, outcome.OK()
		}
		if s.missing != nil && !c.placed.Load() && !cfg.awaitsNew {
			return s, lacking(outcome.Of(agents.ErrInstalled, "%v", s.missing))
		}
		if s.missing != nil {
			s.trouble, s.passing = s.missing.Error(), true
		}
		r := outcome.Of(agents.ErrGeneric, "%s", s.trouble)
		if r.Lacks = s.passing; !s.passing || !time.Now().Before(until) {
			return s, r
		}
		if sleep.For(ctx, min(pause, time.Until(until))) != nil {
			return s, r
		}
		pause = min(2*pause, 250*time.Millisecond)
	}
}

// lacking marks a failure that is over as soon as the node has the address's place.
func lacking(r agents.Result) agents.Result {
	r.Lacks = true
	return r
}

const (
	steady = 500 * time.Millisecond // how long a link must have been there before it counts as back
	unseen = time.Second            // how long something may be back of which the feed does not tell, such as the host's own address
)

// Await waits for the namespace, the interface, its carrier, or its own address.
func (a *Agent) Await(ctx context.Context, req agents.Request) bool {
	cfg, problems := parse(req.Params)
	if problems != nil {
		return false
	}
	news, err := a.feed.listen(cfg.ip)
	if err != nil {
		news = &listener{} // it never tells anything: the time alone makes us look
	} else {
		defer a.feed.leave(news)
	}
	for well := false; ; {
		pause, quiet := unseen, false
		if well {
			pause = steady
		}
		timer := time.NewTimer(pause)
		select {
		case <-ctx.Done():
			timer.Stop()
			return false
		case <-news.dirty:
			timer.Stop()
		case <-timer.C:
			quiet = true
		}
		now := a.perform(ctx, agents.ValidateAll, (*Agent).hasPlace, cfg).Code == agents.OK
		if now && well && quiet {
			return true
		}
		well = now
	}
}

// hasPlace succeeds if a start would find all that it needs.
func (a *Agent) hasPlace(_ context.Context, _ *claim, cfg config) agents.Result {
	table, err := a.table(cfg)
	s := cfg.spot(table)
	switch {
	case err != nil || s.missing != nil || s.trouble != "":
		return outcome.Of(agents.ErrGeneric, "")
	case s.held:
		return outcome.OK()
	}
	return a.cutsOff(cfg, s.place, table)
}
