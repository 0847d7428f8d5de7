package daemon

import (
	"slices"
	"sync/atomic"
	"time"

	"github.com/holdfast-ha/holdfast/agents/balance"
	"github.com/holdfast-ha/holdfast/crm/internal/precheck"
	"github.com/holdfast-ha/holdfast/crm/state"
)

// firewallEvery is how often an unchanged ruleset is judged again: addresses and routes may have changed.
const firewallEvery = time.Minute

// firewallWatch keeps the certain objections to this node's firewall, so that the status warns of a reload that
// stops clients, now or after a failover.
type firewallWatch struct {
	sites      []balance.Site // only runStrays uses these four
	generation uint32
	due        time.Time
	rests      time.Time // until then, after a look that took long

	objections atomic.Pointer[[]balance.Objection]
}

func (w *firewallWatch) follow(st *state.State, node string, addresses map[string][]string) {
	w.sites, w.due = precheck.Sites(st, time.Now(), addresses)[node], time.Time{}
}

func (w *firewallWatch) look() {
	if len(w.sites) == 0 {
		w.objections.Store(nil)
		return
	}
	now, generation := time.Now(), balance.FirewallGeneration()
	if now.After(w.rests) && (generation != w.generation || now.After(w.due)) {
		w.generation, w.due = generation, now.Add(firewallEvery)
		w.objections.Store(new(slices.DeleteFunc(balance.Firewall(w.sites), func(o balance.Objection) bool { return !o.Certain })))
		w.rests = now.Add(min(20*time.Since(now), firewallEvery)) // a large block list may change all the time
	}
}

func (w *firewallWatch) list() []balance.Objection {
	if found := w.objections.Load(); found != nil {
		return *found
	}
	return nil
}
