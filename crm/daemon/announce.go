package daemon

import (
	"context"
	"iter"
	"maps"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/vip"
	"github.com/holdfast-ha/holdfast/crm/internal/node/local"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/notify"
	"github.com/holdfast-ha/holdfast/internal/sleep"
	"github.com/holdfast-ha/holdfast/membership"
	"github.com/holdfast-ha/holdfast/membership/core"
	"github.com/holdfast-ha/holdfast/policy"
)

// addressService announces virtual IP addresses when neighbours may have stale entries for them.
type addressService struct {
	local.Node
	member *membership.Member
	vip    *vip.Agent
}

// announceAfterSplits announces the addresses again when a lost node is heard again, or quorum
// returns. Meanwhile the neighbours may have learnt another node's MAC for them.
func (s *addressService) announceAfterSplits(ctx context.Context) {
	views, cancel := s.member.Watch()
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
				s.announce(ctx)
			}
		}
	}
}

// announceAfterDoubts announces the addresses again when the cluster knows once more that one of them is
// only here. Whoever moves an address by hand, or has it on a second node, tells no neighbour of its end there.
func (s *addressService) announceAfterDoubts(ctx context.Context) {
	if s.Machine.Await(ctx, s.JoinedIn) != nil {
		return
	}
	var doubted doubtedAddresses
	for {
		changed := s.Machine.Changed()
		began := time.Now()
		ended := doubted.settle(s.Machine.State(), s.Name)
		took := time.Since(began)
		if ended {
			s.announce(ctx)
		}
		_ = sleep.For(ctx, min(50*took, time.Second)) // with thousands of addresses, a look at each entry would cost more than the entries
		if notify.Wait(ctx, changed) != nil {
			return
		}
	}
}

func (s *addressService) announce(ctx context.Context) {
	if err := s.vip.Announce(ctx); err != nil {
		s.Log.Warn("cannot announce this node's virtual IP addresses to the network again", "error", err)
	}
}

// doubtedAddresses follows the doubts about vip resources: those that are left alone, or may be on another node.
type doubtedAddresses struct {
	was *state.State // at the last look
}

// settle follows the state, and reports whether the doubt has ended about an address that the node has.
// One that was started here since the last look does not count, for its start is still being announced.
func (doubted *doubtedAddresses) settle(st *state.State, node string) bool {
	was, me := doubted.was, st.Nodes[node]
	if doubted.was = st; was == nil || me == nil {
		return false
	}
	for name := range mayBeSettled(was, st, me) {
		h := me.History[name]
		if h == nil || !isVIP(h) || !me.MayRun(name) || !inDoubt(was, name, node) || inDoubt(st, name, node) {
			continue
		}
		last, _ := h.LastRecord(name)
		if before := was.Nodes[node]; last.Operation != policy.TaskStart || before == nil || before.MayRun(name) {
			return true
		}
	}
	return false
}

// mayBeSettled yields the resources of which a doubt may have ended between two states. An entry of the log
// copies only the nodes and histories that it changes, so the others need not be read.
func mayBeSettled(was, is *state.State, me *state.Node) iter.Seq[string] {
	return func(yield func(string) bool) {
		for node, old := range was.Nodes {
			n := is.Nodes[node]
			if n == old {
				continue
			}
			for name := range old.Strays() {
				if !yield(name) {
					return
				}
			}
			for name, h := range old.History {
				if (n == nil || n.Phase != old.Phase || n.History[name] != h) && !yield(name) {
					return
				}
			}
		}
		if len(was.Unwatched) > 0 {
			maps.Keys(me.History)(yield)
		}
	}
}

// inDoubt reports whether an address is left alone, reported as a copy, or may be on another node than this.
func inDoubt(st *state.State, name, node string) bool {
	for other, n := range st.Nodes {
		if _, stray := n.Strays()[name]; stray || other != node && n.Phase != state.PhaseDown && n.MayRun(name) {
			return true
		}
	}
	return st.Unwatched[state.BaseName(name)]
}

func isVIP(h *state.ResourceHistory) bool { return h.Class == agents.BuiltIn && h.Type == "vip" }
