package balance

import (
	"maps"
	"net/netip"
	"slices"

	"github.com/holdfast-ha/holdfast/agents/balance/internal/nft"
	"github.com/holdfast-ha/holdfast/agents/balance/internal/table"
	"github.com/holdfast-ha/holdfast/internal/notify"
	"github.com/holdfast-ha/holdfast/internal/parallel"
	"github.com/holdfast-ha/holdfast/internal/sleep"
	"github.com/holdfast-ha/holdfast/internal/thread"
)

// The kernel goes through its whole table of connections for any question about them, which takes milliseconds even
// if that is empty. So one goroutine asks for all directors at once. It takes at most a fiftieth of a core,
// however many connections there are. Trying the ports that no check asks comes on top.

// restPerCost is how many times longer the pause after a look is than its processor time.
const restPerCost = 50

// lookout is what that goroutine keeps for one director.
type lookout struct {
	*director
	suspects    suspects
	before, now *table.Table     // at the last look, and at this one
	closed      []netip.AddrPort // the ports that have just refused a connection
}

// watchAnswers keeps d.silent up to date until the director ends.
func (d *director) watchAnswers() {
	a := d.agent
	a.mu.Lock()
	a.lookouts = append(a.lookouts, &lookout{director: d, suspects: suspects{}})
	first := len(a.lookouts) == 1
	a.mu.Unlock()
	if first {
		a.background(a.lookForAnswers)
	}
}

// liveLookouts drops those whose directors have ended, and returns the others.
func (a *Agent) liveLookouts() []*lookout {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.lookouts = slices.DeleteFunc(a.lookouts, func(l *lookout) bool { return l.ctx.Err() != nil })
	return slices.Clone(a.lookouts)
}

// lookForAnswers runs while there is a lookout.
func (a *Agent) lookForAnswers() {
	for rest := unansweredEvery; ; {
		_ = sleep.For(a.life, rest)
		all := a.liveLookouts()
		if len(all) == 0 {
			return
		}
		all = slices.DeleteFunc(all, func(l *lookout) bool {
			l.now = l.resource.applied.Load()
			return l.now == nil || l.now.Method != table.NAT
		})
		surveys := parallel.Map(all, (*lookout).prepare)
		var err error
		cost := thread.Time(func() { err = a.nft.Survey(surveys, noRoute) })
		if rest = max(unansweredEvery, restPerCost*cost); err != nil { // 'crm lb' tells of that
			continue
		}
		for i, l := range all {
			if l.ctx.Err() == nil {
				l.take(surveys[i].Found)
			}
		}
	}
}

// prepare tries the ports that no check asks, and returns the question for the kernel.
func (l *lookout) prepare() *nft.Survey {
	if ports := l.unchecked.Load(); ports != nil {
		l.closed = refusing(l.ctx, *ports)
	}
	return nft.NewSurvey(*l.now, append(slices.Collect(maps.Keys(l.suspects)), l.closed...))
}

// take tells the director if other servers are silent than before.
func (l *lookout) take(found map[netip.AddrPort]nft.Handshakes) {
	all := l.suspects
	all.see(found, setOf(l.closed))
	maps.DeleteFunc(all, func(server netip.AddrPort, _ *suspect) bool { return !hasSlots(l.now, server) })
	if l.before != nil {
		l.forgetAttempts(l.before, l.now, found)
	}
	l.before = l.now
	if silent, old := all.silent(), l.silent.Load(); old == nil || !slices.Equal(*old, silent) {
		l.unrouted.Store(nil)
		if i := slices.IndexFunc(silent, func(at netip.AddrPort) bool { return all[at].unrouted.IsValid() }); i >= 0 {
			l.unrouted.Store(new(all[silent[i]].unrouted))
		}
		l.refused.Store(slices.ContainsFunc(silent, func(at netip.AddrPort) bool { return all[at].refuses() }))
		l.silent.Store(&silent)
		notify.Send(l.wake)
	}
}
