package sim

import (
	"time"

	"github.com/holdfast-ha/holdfast/crm/state"
)

// coldStartWait is the cluster's dc-deadtime. The default would not fit into Settle.
const coldStartWait = 15 * time.Second

// outage is the last time that all machines lost their power.
type outage struct {
	at   time.Time
	term uint64 // the highest that had a leader by then
}

// blackout takes the power from all. Heartbeats of the old boots may outlast a short one, which then shows no cold start.
func blackout(w *world, f Fault, _, _ *host) {
	for _, h := range w.hosts {
		h.stop("the power fails everywhere")
	}
	if f.For < time.Second {
		return
	}
	w.truth.outage.at = w.now
	for term := range w.truth.leaders {
		w.truth.outage.term = max(w.truth.outage.term, term)
	}
}

// checkColdStart checks I18: after an outage of all, no fencing of a machine that is still off begins before the wait is over.
func (t *truth) checkColdStart(w *world, before *state.State, c *state.Command) {
	f := c.FenceBegin
	if c.Term > t.outage.term && w.now.Before(t.outage.at.Add(coldStartWait)) && before.Fencing[f.Target] == nil && w.host(f.Target).booted.Before(t.outage.at) {
		w.violate("I18", "%s was fenced only %v after a cluster-wide power failure, before it had time to boot", f.Target, w.now.Sub(t.outage.at))
	}
}
