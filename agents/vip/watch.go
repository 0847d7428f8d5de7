package vip

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
)

// watch is one Watch in progress.
type watch struct {
	agent    *Agent
	claim    *claim
	cfg      config
	news     *listener
	resource string
	alone    func() bool // the cluster keeps its hands off; may be nil

	begun    bool // the address has been seen here
	linkSeen bool
	linkUp   bool
	absent   bool // its absence has been told

	told    []agents.Event // to be emitted when the claim's lock is free again
	removal *removal       // the same, of a removal
}

// removal is the account of an address that was taken away. The process that did it may
// become known a moment after the address has been missed.
type removal struct {
	from    string
	who     string
	known   bool // the kernel has named the process; "" is an answer
	outcome string
	mended  bool // it is back
	at      time.Time
}

// Watch keeps the address here while it is wanted and not left alone, and tells when it was
// removed or its link changed. An address that is here when the watch begins,
// as after a restart of the daemon, is taken for wanted.
func (a *Agent) Watch(ctx context.Context, req agents.Request, emit func(agents.Event)) error {
	cfg, problems := parse(req.Params)
	if problems != nil {
		return fmt.Errorf("watch of %s: %s", req.Resource, agents.Sentence(problems))
	}
	news, err := a.feed.listen(cfg.ip)
	if err != nil {
		return fmt.Errorf("watch of %s: cannot listen to the kernel: %w", req.Resource, err)
	}
	defer a.feed.leave(news)
	w := &watch{agent: a, claim: a.claim(cfg.ip), cfg: cfg, news: news, resource: req.Resource, alone: req.LeftAlone}
	news.poke() // look once: what happened before we listened was not told to us
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-news.dirty:
			w.look(ctx)
			w.account(ctx) // not under the claim: it may have to wait
			for _, e := range w.told {
				emit(e)
			}
			w.told = nil
		}
	}
}

// look compares the table with what is wanted, repairs and tells. It holds the
// claim, so it never runs in the middle of a start or a stop.
func (w *watch) look(ctx context.Context) {
	c := w.claim
	if c.acquire(ctx) != nil {
		return
	}
	defer c.release()
	seen := time.Now()
	who, known := w.news.blame() // before the table is read: it shows every removal told of so far
	table, err := w.agent.tables.read(w.cfg.ip)
	if err != nil {
		w.tell("%v", err)
		return
	}
	here := w.cfg.holders(table)
	if len(here) == 0 {
		w.missing(table, removal{who: who, known: known, at: seen})
		return
	}
	w.absent = false
	defer func() { w.begun = true }()
	if !c.known || !c.wanted && !w.begun { // stopped here once, and found here since: somebody has moved it by hand
		p, _ := w.cfg.locate(table)
		c.hold(place{here[0].iface, here[0].entry.prefix.Bits(), p.connected}, w.cfg.label)
	}
	w.link(here[0].iface)
}

// link tells about a carrier that came or went.
func (w *watch) link(i iface) {
	up := i.up()
	before, known := w.linkUp, w.linkSeen
	w.linkUp, w.linkSeen = up, true
	switch {
	case !w.cfg.checkLink || known && up == before:
	case !up:
		w.tell("%s", noLink(i))
	case known:
		w.tell("interface %s has its carrier back", i.name)
		if err := w.claim.announce(); err != nil { // the switch may have forgotten us
			w.agent.log.Warn("could not announce again", "address", w.cfg.ip, "error", err)
		}
	}
}

// missing is called when the address is not here.
func (w *watch) missing(table []iface, r removal) {
	c := w.claim
	if c.known && !c.wanted {
		return // it was stopped
	}
	// Invariant: in maintenance a person may take the address to another node. Put back here, or
	// announced from here, it would be on two.
	if w.alone != nil && w.alone() {
		if c.wanted {
			w.agent.log.Info("the address was removed, and stays away: the cluster leaves it alone now", "address", w.cfg.ip, "by", r.who)
		}
		c.forget()
		return
	}
	if !c.wanted {
		if !w.absent {
			w.tell("%s is not here", w.cfg.ip)
		}
		w.absent = true
		return
	}
	r.from = c.place.iface.name
	// The address goes with its interface, as when the host's network restarts: nobody has taken it
	// away, so what is put back on the new one is not counted.
	if !slices.ContainsFunc(table, func(i iface) bool { return i.index == c.place.iface.index }) {
		if !slices.ContainsFunc(table, func(i iface) bool { return i.name == r.from }) {
			if !w.absent {
				w.tell("interface %s is gone, and %s with it", r.from, w.cfg.ip)
			}
			w.absent = true
			return
		}
	} else if !c.mayRepair(r.at) {
		if !w.absent {
			r.outcome = fmt.Sprintf("not put back any more after %d times in a minute", maxRepairs)
			w.removal = &r
		}
		w.absent = true
		return
	}
	if err := w.repair(table); err != nil {
		r.outcome = fmt.Sprintf("could not be put back: %v", err)
	} else {
		r.mended = true
		r.outcome = fmt.Sprintf("put back after %s", time.Since(r.at).Round(10*time.Microsecond))
	}
	w.removal = &r
}

// account reports a removal and the process that made it.
func (w *watch) account(ctx context.Context) {
	r := w.removal
	if r == nil {
		return
	}
	w.removal = nil
	if !r.known {
		r.who = w.news.awaitBlame(ctx)
	}
	if r.who == "" {
		r.who = "somebody else"
	}
	w.tell("%s was removed from %s by %s; %s", w.cfg.ip, r.from, r.who, r.outcome)
	w.told[len(w.told)-1].Mended = r.mended
}

// repair puts the address back where it was: no question for rivals, we are
// its holder.
func (w *watch) repair(table []iface) error {
	c := w.claim
	p, err := (config{ip: w.cfg.ip, iface: c.place.iface.name, prefix: c.place.prefix}).locate(table)
	if err != nil {
		return err
	}
	if err := addAddress(p, w.cfg.ip, c.label); err != nil {
		return err
	}
	c.place, w.absent = p, false
	if err := c.announce(); err != nil {
		w.agent.log.Warn("the address is back, but could not be announced", "address", w.cfg.ip, "error", err)
	}
	return nil
}

func (w *watch) tell(format string, args ...any) {
	e := agents.NewEvent(w.resource, format, args...)
	w.agent.log.Debug("event", "resource", w.resource, "reason", e.Reason)
	w.told = append(w.told, e)
}
