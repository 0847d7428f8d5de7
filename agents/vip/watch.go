package vip

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/internal/sleep"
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

	tracked    string // the trouble of a tracked interface that was told last
	incomplete bool   // it has been told that something could not be restored

	overdue <-chan time.Time // fires when a link has been down for the hold-down time; nil outside that time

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
		return fmt.Errorf("watcher for %s: %s", req.Resource, agents.Sentence(problems))
	}
	if cfg.namespace == "" {
		return a.watch(ctx, req, cfg, emit)
	}
	// The watch may begin before the namespace exists, and it may be replaced later.
	for {
		if n, err := a.namespaces.use(a, cfg.namespace); err == nil {
			err = n.watch(ctx, req, cfg, emit)
			a.namespaces.release(n)
			if err != nil {
				return err
			}
		}
		if sleep.For(ctx, unseen) != nil {
			return nil
		}
	}
}

// watch watches an address until ctx ends or the namespace loses its name.
func (n *namespace) watch(ctx context.Context, req agents.Request, cfg config, emit func(agents.Event)) error {
	named, cancel := context.WithCancel(ctx)
	var looking sync.WaitGroup
	looking.Go(func() {
		defer cancel()
		n.awaitDeletion(named)
	})
	err := n.agent.watch(named, req, cfg, emit)
	cancel()
	looking.Wait()
	if err == nil && ctx.Err() == nil {
		emit(agents.NewEvent(req.Resource, "the network namespace %s was deleted", n.name))
	}
	return err
}

func (a *Agent) watch(ctx context.Context, req agents.Request, cfg config, emit func(agents.Event)) error {
	feed := a.feed
	if len(cfg.routing) > 0 {
		feed = a.routes
	}
	var news *listener
	if err := a.tryInside(func() (err error) {
		news, err = feed.listen(cfg.ip)
		return err
	}); err != nil {
		return fmt.Errorf("watcher for %s: cannot subscribe to kernel events: %w", req.Resource, err)
	}
	defer feed.leave(news)
	w := &watch{agent: a, claim: a.claim(cfg.ip), cfg: cfg, news: news, resource: req.Resource, alone: req.LeftAlone}
	news.poke() // look once: what happened before we listened was not told to us
	var regular <-chan time.Time
	var retuned <-chan struct{}
	keep := func() { _ = a.tryInside(func() error { return a.keepSysctls(cfg) }) } // the monitor reports the error
	if cfg.mac != nil {
		tick := time.NewTicker(sysctlsEvery)
		defer tick.Stop()
		regular, retuned = tick.C, news.retuned
		keep() // udev may have been quicker than the subscription
	}
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-regular:
			keep()
		case <-retuned:
			keep()
		case <-w.overdue:
			news.poke()
		case <-news.dirty:
			if err := a.inside(func() { w.look(ctx) }); err != nil {
				w.tell("%v", err)
			}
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
	w.news.secondary.Store(false)
	who, known := w.news.blame() // before the table is read: it shows every removal told of so far
	table, err := w.agent.table(w.cfg)
	if err != nil {
		w.tell("%v", err)
		return
	}
	here := w.cfg.holders(table)
	if len(here) == 0 {
		w.incomplete = false
		w.missing(table, removal{who: who, known: known, at: seen})
		return
	}
	w.absent = false
	defer func() { w.begun = true }()
	if !c.known || !c.wanted && !w.begun { // stopped here once, and found here since: somebody has moved it by hand
		p, _ := w.cfg.locate(table)
		c.hold(place{here[0].iface, here[0].entry.prefix.Bits(), p.connected}, w.cfg)
		if w.cfg.announceEvery > 0 {
			w.announce()
		}
	}
	w.link(here[0].iface)
	if trouble := w.cfg.trackedTrouble(table); trouble != w.tracked {
		w.tracked = trouble
		w.tell("%s", cmp.Or(trouble, "the tracked interfaces are up again"))
	}
	w.awaitLink(w.cfg.spot(table))
	if c.wanted && here[0].iface.up() {
		if err := w.yieldPrimary(here[0]); err != nil {
			w.agent.log.Warn("cannot make outgoing connections use the node's own address instead of the virtual IP address", "address", w.cfg.ip, "error", err)
		}
		w.restore(seen)
	}
}

// awaitLink times a loss of link. It asks for a monitor when the hold-down time ends, and reports a loss that
// ended before then, because no monitor has shown it.
func (w *watch) awaitLink(s spot) {
	awaited := w.overdue != nil
	w.overdue = nil
	switch left := w.claim.tolerated(w.cfg, s); {
	case left > 0:
		w.overdue = time.After(left)
	case awaited && s.passing:
		w.tell("%s", s.trouble)
	case awaited && len(w.told) > 0:
		w.told[len(w.told)-1].Mended = true
	}
}

// restore puts back a virtual MAC, route or rule that is lacking while the address is here.
// The kernel itself deletes the routes of an interface that is set down.
func (w *watch) restore(now time.Time) {
	c := w.claim
	with, err := w.agent.survey(w.cfg)
	if err != nil || len(with.lacking) == 0 {
		w.incomplete = false
		return
	}
	if w.alone != nil && w.alone() { // asked last: the answer may cost a decision
		return
	}
	err = fmt.Errorf("it was removed or changed %d times in a minute", maxRepairs)
	if c.mayRepair(now) {
		err = w.agent.complete(w.cfg, c.place, true)
	}
	if err != nil && !w.incomplete {
		w.tell("%s was removed or changed, and was not restored: %v", with.lacking[0], err)
	}
	if w.incomplete = err != nil; w.incomplete {
		return
	}
	w.tell("%s was removed or changed; restored", with.lacking[0])
	w.told[len(w.told)-1].Mended = true
	w.announce()
}

func (w *watch) announce() {
	if err := w.claim.announce(); err != nil {
		w.agent.log.Warn("the address is on this node, but could not be announced", "address", w.cfg.ip, "error", err)
	}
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
		w.tell("interface %s has regained its carrier", i.name)
		w.announce() // the switch may have forgotten us
	}
}

// missing is called when the address is not here.
func (w *watch) missing(table []iface, r removal) {
	c := w.claim
	if c.known && !c.wanted {
		if c.stopper != "" && c.stopper != w.resource && w.begun && !w.absent { // two resources were forced to have one address
			w.tell("%s was removed by stopping %s, which has the same address", w.cfg.ip, c.stopper)
			w.absent = true
		}
		return // it was stopped
	}
	// Invariant: in maintenance a person may take the address to another node. Put back here, or
	// announced from here, it would be on two.
	if w.alone != nil && w.alone() {
		if c.wanted {
			w.agent.log.Info("the address was removed and will not be restored, because the resource is unmanaged or in maintenance", "address", w.cfg.ip, "by", r.who)
		}
		c.forget()
		return
	}
	if !c.wanted {
		if !w.absent {
			w.tell("%s is not on this node", w.cfg.ip)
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
				w.tell("interface %s is gone, so the address %s was lost", r.from, w.cfg.ip)
			}
			w.absent = true
			return
		}
	} else if !c.mayRepair(r.at) {
		if !w.absent {
			r.outcome = fmt.Sprintf("not restored, because it was removed %d times in a minute", maxRepairs)
			w.removal = &r
		}
		w.absent = true
		return
	}
	if err := w.repair(table); err != nil {
		r.outcome = fmt.Sprintf("could not be restored: %v", err)
	} else {
		r.mended = true
		r.outcome = fmt.Sprintf("restored after %s", time.Since(r.at).Round(10*time.Microsecond))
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
	r.who = cmp.Or(r.who, "another program")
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
	if err := w.agent.put(w.cfg, p); err != nil {
		return err
	}
	c.place, w.absent = p, false
	w.announce()
	if !p.iface.up() { // it takes no routes now; restore adds them when it does
		w.news.poke() // the kernel deletes IPv6 addresses with the link, so the next look is the first to see the loss
		return nil
	}
	return w.agent.addRouting(w.cfg, p.iface)
}

func (w *watch) tell(format string, args ...any) {
	e := agents.NewEvent(w.resource, format, args...)
	w.agent.log.Debug("event", "resource", w.resource, "reason", e.Reason)
	w.told = append(w.told, e)
}
