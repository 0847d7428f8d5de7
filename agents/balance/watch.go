package balance

import (
	"context"
	"fmt"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/balance/internal/table"
)

// watch is one Watch in progress.
type watch struct {
	leftAlone func() bool // may be nil
	events    chan agents.Event
}

// Watch has the table repaired when somebody else changes it, as far as [director.mayRepair] allows. It
// tells of that, and of changes that the monitor would report. A table that is here when the watch
// begins, as after a restart of the daemon, is taken over.
func (a *Agent) Watch(ctx context.Context, req agents.Request, emit func(agents.Event)) error {
	s, problems := Parse(req.Params)
	if problems != nil {
		return fmt.Errorf("watcher for %s: %s", req.Resource, agents.Sentence(problems))
	}
	if s.Method == table.NAT {
		if err := a.listen(); err != nil {
			return fmt.Errorf("watcher for %s: cannot subscribe to kernel events: %w", req.Resource, err)
		}
	}
	r, w := a.resource(req.Resource), &watch{leftAlone: req.LeftAlone, events: make(chan agents.Event, 16)}
	if r.acquire(ctx) != nil {
		return nil
	}
	r.watch = w
	if _, runs := r.adopt(s); !runs {
		r.tell(false, "%s is not running on this node", r.name)
	} else if d := r.director; d.condition != table.Intact && !d.mayRepair() {
		r.tell(false, "%s", d.damage(d.condition))
	}
	r.release()
	a.poke(r.name) // what happened before we listened was not told to us
	for {
		select {
		case e := <-w.events:
			emit(e)
		case <-ctx.Done():
			r.lock <- struct{}{}
			if r.watch == w {
				r.watch = nil
			}
			r.release()
			return nil
		}
	}
}

// mayRepair is false without a watch, since only the watch knows about maintenance.
//
// In maintenance, what a person has changed or stopped stays so. An nftables table that is gone without
// a stop went with a reload of the firewall, and a maintenance promises that the service keeps running.
func (d *director) mayRepair() bool {
	switch {
	case d.watch == nil:
		return false
	case d.watch.leftAlone == nil || !d.watch.leftAlone():
		return true
	case d.condition != table.Absent || d.applied.Method != table.NAT:
		return false
	}
	m := d.readMemo()
	return m != nil && m.ofThisBoot()
}

// tell sends an event to the watch, if there is one. When many wait, one more changes nothing.
func (r *resource) tell(mended bool, format string, args ...any) {
	if r.watch == nil {
		return
	}
	e := agents.NewEvent(r.name, format, args...)
	e.Mended = mended
	select {
	case r.watch.events <- e:
	default:
	}
}

// listen makes sure that one goroutine passes the events of nftables to all directors.
func (a *Agent) listen() error {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.listening || a.life.Err() != nil {
		return nil
	}
	run, err := a.nft.Events(a.life, a.poke)
	if err != nil {
		return err
	}
	a.listening = true
	a.busy.Go(func() {
		if err := run(); err != nil {
			a.log.Warn("the nftables event stream has closed; modified tables will now be repaired only by the periodic monitor operation", "error", err)
		}
		a.mu.Lock()
		defer a.mu.Unlock()
		a.listening = false
	})
	return nil
}
