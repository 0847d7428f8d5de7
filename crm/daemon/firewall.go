package daemon

import (
	"context"
	"maps"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdfast-ha/holdfast/agents/balance"
	"github.com/holdfast-ha/holdfast/crm/internal/precheck"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/membership/core"
	"github.com/holdfast-ha/holdfast/policy"
)

// firewallEvery is how often an unchanged ruleset is judged again: addresses and routes may have changed.
const firewallEvery = time.Minute

// firewallWatch keeps the certain objections to this node's firewall, so that the status warns of a reload that
// stops clients, now or after a failover.
type firewallWatch struct {
	mu         sync.Mutex // guards the next six
	known      uint64     // the configuration and nodes that sites and peers are made of
	sites      []balance.Site
	peers      []balance.Peer
	generation uint32
	due        time.Time
	rests      time.Time // until then, after a look that took long

	objections atomic.Pointer[[]balance.Objection]
}

func (w *firewallWatch) follow(st *state.State, node string, addresses map[string][]string) {
	w.sites, w.due, w.rests = precheck.Sites(st, time.Now(), addresses)[node], time.Time{}, time.Time{}
	w.peers = nil
	for _, name := range slices.Sorted(maps.Keys(addresses)) {
		if name != node && st.Nodes[name] != nil {
			w.peers = append(w.peers, linksBetween(addresses[node], addresses[name])...)
		}
	}
}

// linksBetween pairs the addresses of this node and of another.
func linksBetween(here, there []string) (links []balance.Peer) {
	for i := range min(len(here), len(there)) {
		own, _ := netip.ParseAddrPort(here[i])
		if remote, _ := netip.ParseAddrPort(there[i]); own.IsValid() && remote.IsValid() && own.Addr().Is4() == remote.Addr().Is4() {
			links = append(links, balance.Peer{Own: own, Remote: remote})
		}
	}
	return links
}

// cutOffFrom says whether this node's own firewall stops its heartbeats with another. A takeover waits for the
// answer, so a ruleset that takes long to read counts as innocent.
func (d *Daemon) cutOffFrom(peer string) bool {
	addresses, answer := d.memberAddresses(), make(chan bool, 1)
	d.work.Go(func() { answer <- balance.CutOff(linksBetween(addresses[d.name], addresses[peer])) })
	select {
	case cut := <-answer:
		if cut {
			d.log.Warn("this node's firewall drops the heartbeats with a peer, so that one may fence first", "peer", peer)
		}
		return cut
	case <-time.After(100 * time.Millisecond):
		return false
	}
}

// lookAtFirewall judges the ruleset if it may have changed.
func (d *Daemon) lookAtFirewall() {
	w := &d.firewall
	w.mu.Lock()
	defer w.mu.Unlock()
	st := d.machine.State()
	if changed := max(st.Changed["config"], st.Changed["nodes"]); changed != w.known {
		w.known = changed
		w.follow(st, d.name, d.memberAddresses())
	}
	w.look()
}

// publishFirewall brings this node's objections to the log before the result of a virtual server's probe. A preferred
// node takes its resources back as soon as its probes are in.
func (d *Daemon) publishFirewall(ctx context.Context, r state.Result) {
	op := d.machine.State().Pending[r.Op]
	if op == nil || op.Type != state.VirtualServerType || op.Action.Task != policy.TaskMonitor || op.Action.IntervalMS != 0 {
		return
	}
	if d.lookAtFirewall(); len(d.firewall.list(false)) > 0 {
		d.publishProblems(ctx)
	}
}

func (w *firewallWatch) look() {
	if len(w.sites) == 0 {
		w.objections.Store(nil)
		return
	}
	now, generation := time.Now(), balance.FirewallGeneration()
	if now.After(w.rests) && (generation != w.generation || now.After(w.due)) {
		w.generation, w.due = generation, now.Add(firewallEvery)
		w.objections.Store(new(slices.DeleteFunc(balance.Firewall(w.sites, w.peers...), func(o balance.Objection) bool { return !o.Certain })))
		w.rests = now.Add(min(20*time.Since(now), firewallEvery)) // a large block list may change all the time
	}
}

// list returns the objections about the cluster's own connections, or the others.
func (w *firewallWatch) list(ofCluster bool) []balance.Objection {
	if found := w.objections.Load(); found != nil {
		return slices.DeleteFunc(slices.Clone(*found), func(o balance.Objection) bool { return o.OfCluster != ofCluster })
	}
	return nil
}

// shutOut warns of this node's firewall and of those of the peers that have to call back. These warnings do not
// depend on the log, which may be stuck for this reason.
func (d *Daemon) shutOut(v core.View) (warnings []string) {
	for _, o := range d.firewall.list(true) {
		warnings = append(warnings, o.Text)
	}
	shut := d.net.Shut()
	for _, m := range v.Members {
		if slices.Contains(shut, m.ID) {
			warnings = append(warnings, m.Name+" can not be reached by new TCP connections to the cluster's port, so the cluster works only while this node can: "+
				"open the port in the firewall of "+m.Name+", and let the answers through that of "+v.SelfName)
		}
	}
	return warnings
}
