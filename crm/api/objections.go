package api

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/change/precheck"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/health"
	"github.com/holdfast-ha/holdfast/crm/internal/service/lb"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// unservedAfter says which virtual server would move from a node where it serves to one whose firewall is
// known to drop its clients, or from which too few servers pass their checks; or which address would move to a service that
// fails now. It is "" if there is none.
func (s *Server) unservedAfter(ctx context.Context, st *state.State, from, to []policy.Placement, now time.Time) string {
	if why := s.failsAfterHandover(ctx, st.Config.Policy, lookup.Movements(from, to), now); why != "" {
		return why
	}
	return s.unfitDirector(ctx, st, from, to, now)
}

// unfitDirector is the part of [Server.unservedAfter] that is about virtual servers.
func (s *Server) unfitDirector(ctx context.Context, st *state.State, from, to []policy.Placement, now time.Time) string {
	all, present, coming := health.ObjectionsIn(st), lookup.ByResource(from), arrivals(from, to)
	whys := make([]string, len(coming))
	var asked sync.WaitGroup
	for n, at := range coming {
		if lb.Params(state.FindResource(st.Config.Policy, at.resource)) == nil || stopping(all, at.resource, present[at.resource][0].Node) >= 0 {
			continue
		}
		if i := stopping(all, at.resource, at.node); i >= 0 {
			whys[n] = at.resource + " would not serve on " + all[i].String()
			break
		}
		asked.Go(func() { whys[n] = s.tryDirector(ctx, st, at, now) })
	}
	asked.Wait()
	return cmp.Or(whys...)
}

// tryDirector asks a node why it could not direct a virtual server. No answer is no objection.
//
// Invariant: the wait outlasts the node's own limit. A node that is cut off from the servers answers only
// when its checks have timed out.
func (s *Server) tryDirector(ctx context.Context, st *state.State, at arrival, now time.Time) string {
	ctx, cancel := context.WithTimeout(ctx, checkLimit)
	defer cancel()
	round := precheck.Arriving(st, now, s.backend.Cluster().Addresses(), at.resource, at.node)
	round.AskFirewallOf(at.node, at.resource, s.backend.Cluster().Addresses())
	s.askAll(ctx, round)
	if why := round.Drops(); why != "" {
		return at.resource + " would not serve on " + at.node + ": " + why
	}
	if why := round.TooFewPass(); why != "" {
		return at.resource + " would not serve on " + at.node + ", which reaches too few good servers: " + discreet(st, []string{why})
	}
	return ""
}

// stopping is the index of an objection that stops a virtual server's clients on a node, or -1.
func stopping(all []health.Objection, resource, node string) int {
	return slices.IndexFunc(all, func(o health.Objection) bool { return o.StopsOn(resource, node) })
}

// heedObjections tells of a director that stops the clients of these resources now, and advises no move to a node
// that would: that move is refused.
func heedObjections(x *apitypes.Explanation, st *state.State, parts map[string]bool) {
	for _, o := range health.ObjectionsIn(st) {
		i := slices.IndexFunc(o.Stops, func(resource string) bool { return parts[resource] })
		switch {
		case i < 0:
		case lookup.RunsOn(st, o.Stops[i], o.Node):
			x.Caveats = append(x.Caveats, o.Stops[i]+" loses clients on "+o.String())
		case len(x.Fixes[o.Node]) > 0:
			x.Fixes[o.Node] = slices.Insert(x.Fixes[o.Node], 0, "first mend "+o.String())
		}
	}
}
