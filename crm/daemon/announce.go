package daemon

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/membership/core"
)

// announceAfterSplits announces the addresses again when a lost node is heard again, or quorum
// returns. Meanwhile the neighbours may have learnt another node's MAC for them.
func (d *Daemon) announceAfterSplits(ctx context.Context) {
	views, cancel := d.member.Watch()
	defer cancel()
	lost, quorum := map[core.ID]bool{}, true
	for {
		select {
		case <-ctx.Done():
			return
		case v, open := <-views:
			if !open {
				return
			}
			healed := v.Quorum && !quorum
			quorum = v.Quorum
			for _, m := range v.Members {
				healed = healed || lost[m.ID] && m.State == core.Up
				lost[m.ID] = m.State == core.StateLost || lost[m.ID] && m.State != core.Up
			}
			if healed && v.Quorum {
				d.announce(ctx)
			}
		}
	}
}

// announceAfterDoubts announces the addresses again when the cluster knows once more that one of them is
// only here. Whoever moves an address by hand, or has it on a second node, tells no neighbour of its end there.
func (d *Daemon) announceAfterDoubts(ctx context.Context) {
	if d.machine.await(ctx, d.joinedIn) != nil {
		return
	}
	var doubted doubtedAddresses
	for {
		changed := d.machine.changes.wait()
		began := time.Now()
		ended := doubted.settle(d.machine.State(), d.name)
		took := time.Since(began)
		if ended {
			d.announce(ctx)
		}
		select { // with thousands of addresses, a look at each entry would cost more than the entries
		case <-ctx.Done():
		case <-time.After(min(50*took, time.Second)):
		}
		select {
		case <-ctx.Done():
			return
		case <-changed:
		}
	}
}

func (d *Daemon) announce(ctx context.Context) {
	if err := d.agents.vip.Announce(ctx); err != nil {
		d.log.Warn("addresses could not be announced again", "error", err)
	}
}

// doubtedAddresses are the vip resources that are left alone, or may be on another node.
type doubtedAddresses struct {
	names map[string]bool

	// An entry of the log copies only the nodes that it changes, so the others need not be read again.
	byNode map[*state.Node][]string
}

// settle follows the state, and reports whether the doubt has ended about an address that the node has.
func (doubted *doubtedAddresses) settle(st *state.State, node string) (ended bool) {
	me := st.Nodes[node]
	if me == nil {
		return false
	}
	now := doubtedAddresses{map[string]bool{}, map[*state.Node][]string{}}
	for _, n := range st.Nodes {
		names, read := doubted.byNode[n]
		if !read {
			names = doubtsFrom(n, n != me)
		}
		now.byNode[n] = names
		for _, name := range names {
			now.names[name] = true
		}
	}
	for name, h := range me.History {
		if isVIP(h) && st.Unwatched[state.BaseName(name)] {
			now.names[name] = true
		}
	}
	for name := range doubted.names {
		ended = ended || !now.names[name] && me.MayRun(name) && isVIP(me.History[name])
	}
	*doubted = now
	return ended
}

// doubtsFrom names the copies that a node reports, and of another node the addresses that it may have.
func doubtsFrom(n *state.Node, other bool) []string {
	names := slices.Collect(maps.Keys(n.Strays()))
	if !other || n.Phase == state.PhaseDown {
		return names
	}
	for name, h := range n.History {
		if isVIP(h) && n.MayRun(name) {
			names = append(names, name)
		}
	}
	return names
}

func isVIP(h *state.ResourceHistory) bool { return h.Class == agents.BuiltIn && h.Type == "vip" }
