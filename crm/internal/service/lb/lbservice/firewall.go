package lbservice

import (
	"cmp"
	"context"
	"maps"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdfast-ha/holdfast/agents/balance"
	"github.com/holdfast-ha/holdfast/crm/internal/node/local"
	"github.com/holdfast-ha/holdfast/crm/internal/service/lb"
	"github.com/holdfast-ha/holdfast/crm/internal/service/lb/lbcheck"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/notify"
	"github.com/holdfast-ha/holdfast/internal/sleep"
	"github.com/holdfast-ha/holdfast/membership/core"
	"github.com/holdfast-ha/holdfast/membership/wire"
)

// firewallEvery is how often an unchanged ruleset is judged again: addresses and routes may have changed.
const firewallEvery = time.Minute

// firewallSettles is how long a ruleset may be incomplete while it is being loaded.
const firewallSettles = 3 * time.Second

// firewallWatch keeps the certain objections to this node's firewall and forwarding, so that the status warns of a
// reload that stops clients, now or after a failover.
type firewallWatch struct {
	mu         sync.Mutex // guards the fields down to rests
	known      uint64     // the configuration and nodes that sites and peers are made of
	sites      []balance.Site
	addresses  []balance.Site // without a virtual server
	peers      []balance.Peer
	generation uint32
	forwarding [2]bool
	due        time.Time
	endedSince map[string]time.Time // by virtual server
	settles    time.Time
	rests      time.Time // until then, after a look that took long

	wanted     chan struct{} // is nudged while there is something to judge
	objections atomic.Pointer[[]balance.Objection]
}

func (w *firewallWatch) follow(st *state.State, node string, addresses map[string][]string) {
	sites := lbcheck.Sites(st, time.Now(), addresses)
	w.sites, w.peers, w.due, w.rests = sites[node], nil, time.Time{}, time.Time{}
	w.addresses = slices.DeleteFunc(lbcheck.CheckedAddresses(st, node, time.Now()), func(a balance.Site) bool {
		return slices.ContainsFunc(w.sites, func(s balance.Site) bool { return s.Params["address"] == a.Params["address"] })
	})
	if sites == nil { // the cluster balances nothing; a node without quorum has no sites either, and may be shut out
		return
	}
	for _, name := range slices.Sorted(maps.Keys(addresses)) {
		if name != node && st.Nodes[name] != nil {
			w.peers = append(w.peers, LinksBetween(addresses[node], addresses[name])...)
		}
	}
}

// LinksBetween pairs the addresses of this node and of another.
func LinksBetween(here, there []string) (links []balance.Peer) {
	for i := range min(len(here), len(there)) {
		own, _ := netip.ParseAddrPort(here[i])
		if remote, _ := netip.ParseAddrPort(there[i]); own.IsValid() && remote.IsValid() && own.Addr().Is4() == remote.Addr().Is4() {
			links = append(links, balance.Peer{Own: own, Remote: remote})
		}
	}
	return links
}

// Firewall checks whether this node's firewall blocks clients or other members.
type Firewall struct {
	local.Node
	net           *wire.Net
	balance       *balance.Agent
	spawn         func(func())
	publishFaults func(context.Context)

	watch firewallWatch
}

// NewFirewall returns the firewall service of a node.
func NewFirewall(n local.Node, net *wire.Net, agent *balance.Agent, spawn func(func()), publishFaults func(context.Context)) *Firewall {
	return &Firewall{
		Node: n, net: net, balance: agent, spawn: spawn, publishFaults: publishFaults,
		watch: firewallWatch{wanted: make(chan struct{}, 1)},
	}
}

// Check judges the ruleset if it may have changed.
func (s *Firewall) Check() {
	w := &s.watch
	w.mu.Lock()
	defer w.mu.Unlock()
	st := s.Machine.State()
	if changed := max(st.Changed["config"], st.Changed["nodes"]); changed != w.known {
		w.known = changed
		w.follow(st, s.Name, s.MemberAddresses())
	}
	v := lb.View{State: st, Addresses: s.MemberAddresses(), Now: time.Now()}
	for i, site := range w.sites {
		if idle := v.Idle(site.Resource); !slices.Equal(idle, site.Idle) {
			w.sites[i].Idle, w.due = idle, time.Time{}
		}
	}
	w.look()
	s.balance.Heed(w.list(false))
}

// Run tells the cluster of a reload at once: the operator's next command may bring a virtual server here.
// Without the kernel's events, scanService.run does so within seconds.
func (s *Firewall) Run(ctx context.Context) {
	select {
	case <-s.watch.wanted: // the subscription would load nf_tables on any node
	case <-ctx.Done():
		return
	}
	reloaded := make(chan struct{}, 1)
	s.spawn(func() {
		if err := balance.WatchFirewall(ctx, func() { notify.Send(reloaded) }); err != nil {
			s.Log.Debug("cannot watch for firewall changes; polling instead", "error", err)
		}
	})
	for notify.Wait(ctx, reloaded) == nil {
		if sleep.For(ctx, s.watch.rest()) != nil {
			return
		}
		s.Check()
		s.publishFaults(ctx)
	}
}

// rest is how long the next look has to wait.
func (w *firewallWatch) rest() time.Duration {
	w.mu.Lock()
	defer w.mu.Unlock()
	return time.Until(w.rests)
}

func (w *firewallWatch) look() {
	if len(w.sites)+len(w.addresses)+len(w.peers) == 0 {
		w.objections.Store(nil)
		return
	}
	notify.Send(w.wanted)
	now, generation, forwarding := time.Now(), balance.FirewallGeneration(), balance.Forwarding()
	if now.After(w.rests) && (generation != w.generation || forwarding != w.forwarding || now.After(w.due)) {
		w.generation, w.forwarding = generation, forwarding
		found := append(balance.Firewall(w.sites, w.peers...), balance.Unforwarded(w.sites)...)
		for _, o := range balance.Firewall(w.addresses) { // these are only reported, and move nothing
			found = append(found, balance.Objection{Text: o.Text, Resources: o.Stops, Certain: o.Certain && len(o.Stops) > 0})
		}
		w.take(slices.DeleteFunc(found, func(o balance.Objection) bool { return !o.Certain }), now)
		w.rests = now.Add(min(20*time.Since(now), firewallEvery)) // a large block list may change all the time
	}
}

// take stores what a look has found.
//
// Invariant: an objection that stops clients ends only when a later look has confirmed that. A restart of the
// firewall empties it first, and a preferred node would take its virtual servers back in that moment.
func (w *firewallWatch) take(found []balance.Objection, now time.Time) {
	gone := slices.DeleteFunc(w.list(false), func(old balance.Objection) bool {
		return len(old.Stops) == 0 || slices.ContainsFunc(found, func(o balance.Objection) bool { return slices.Equal(o.Stops, old.Stops) })
	})
	if w.settles.IsZero() {
		w.settles = now.Add(firewallSettles)
	}
	if len(gone) > 0 && now.Before(w.settles) {
		for _, o := range gone {
			o.Ends = nil // clients get through now
			found = append(found, o)
		}
		w.due = w.settles
	} else {
		w.settles, w.due = time.Time{}, now.Add(firewallEvery)
	}
	w.objections.Store(new(w.confirmed(found, now)))
}

// confirmed leaves a virtual server in the objections' Ends only if it was there some seconds ago too. The director
// gives it up for that, and a script that loads rule after rule drops all clients for a moment.
func (w *firewallWatch) confirmed(found []balance.Objection, now time.Time) []balance.Objection {
	found, since := slices.Clone(found), map[string]time.Time{}
	for i, o := range found {
		found[i].Ends = nil
		for _, resource := range o.Ends {
			since[resource] = cmp.Or(w.endedSince[resource], now)
			if sure := since[resource].Add(firewallSettles); !now.Before(sure) {
				found[i].Ends = append(found[i].Ends, resource)
			} else if sure.Before(w.due) {
				w.due = sure
			}
		}
	}
	w.endedSince = since
	return found
}

// list returns the objections about the cluster's own connections, or the others.
func (w *firewallWatch) list(ofCluster bool) []balance.Objection {
	if found := w.objections.Load(); found != nil {
		return slices.DeleteFunc(slices.Clone(*found), func(o balance.Objection) bool { return o.OfCluster != ofCluster })
	}
	return nil
}

// ShutOut warns of this node's firewall and of those of the peers that have to call back. These warnings do not
// depend on the log, which may be stuck for this reason.
func (s *Firewall) ShutOut(v core.View) (warnings []string) {
	for _, o := range s.watch.list(true) {
		warnings = append(warnings, o.Text)
	}
	shut := s.net.Shut()
	for _, m := range v.Members {
		if slices.Contains(shut, m.ID) {
			warnings = append(warnings, m.Name+" cannot be reached by new TCP connections to the cluster's port: open the port in the firewall of "+m.Name+", and allow replies into "+v.SelfName)
		}
	}
	return warnings
}
