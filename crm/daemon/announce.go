package daemon

import (
	"context"
	"maps"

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
	for doubted := (doubtedAddresses{}); ; {
		changed := d.machine.changes.wait()
		if doubted.settle(d.machine.State(), d.name) {
			d.announce(ctx)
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
type doubtedAddresses map[string]bool

// settle follows the state, and reports whether the doubt has ended about an address that the node has.
func (doubted doubtedAddresses) settle(st *state.State, node string) (ended bool) {
	me := st.Nodes[node]
	if me == nil {
		return false
	}
	strays := map[string]string{}
	for _, n := range st.Nodes {
		maps.Copy(strays, n.Strays())
	}
	for name, h := range me.History {
		if h.Class != agents.BuiltIn || h.Type != "vip" {
			continue
		}
		_, doubt := strays[name]
		for other, n := range st.Nodes {
			doubt = doubt || other != node && n.Phase != state.PhaseDown && n.MayRun(name)
		}
		if doubt || st.Unwatched[state.BaseName(name)] {
			doubted[name] = true
		} else if doubted[name] {
			delete(doubted, name)
			ended = ended || me.MayRun(name)
		}
	}
	return ended
}
