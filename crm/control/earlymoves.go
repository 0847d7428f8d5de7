package control

import (
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// An address that runs with a clone returns to its preferred node as soon as an instance is planned there.
// The engine stops it at once, and clients are refused for as long as that instance takes to start. No
// order can prevent that beside the usual one, "the address after the clone": together they are a loop.
//
// Invariant: only the move of a healthy resource waits, and only for a start that itself waits for no stop.

// earlyMoves returns the primitives that would leave a working instance of their clone for one that has yet to start.
func earlyMoves(s *state.State, plan *policy.Plan, related *decide.Relations) map[string]bool {
	c := s.Config.Policy
	if !slices.ContainsFunc(plan.Actions, func(a policy.Action) bool { return a.Task == policy.TaskStop }) ||
		!slices.ContainsFunc(c.Resources, func(r policy.Resource) bool { return r.Kind == policy.Clone }) {
		return nil
	}
	b := decide.TopsOf(c)
	starting, stopping := changingInstances(s, plan, b)
	if len(starting) == 0 {
		return nil
	}
	type route struct{ set, from, to string }
	runs, failed, from := map[decide.TopOn]bool{}, map[route]bool{}, map[string]string{}
	for _, p := range plan.Current {
		if p.Role != policy.RoleStopped {
			runs[decide.TopOn{Top: b.Of(p.Resource), Node: p.Node}], from[p.Resource] = true, p.Node
		}
		if p.Failed {
			failed[route{set: related.Of(s, p.Resource), from: p.Node}] = true
		}
	}
	needs := map[*policy.Resource][]*policy.Resource{}
	for _, k := range c.Constraints {
		if x := k.Colocation; x != nil && !strings.HasPrefix(x.Score, "-") && (x.WithRole == "" || x.WithRole == string(policy.RoleStarted)) {
			needs[b.Of(x.Resource)] = append(needs[b.Of(x.Resource)], b.Of(x.With))
		}
	}
	routes, early := map[string]route{}, map[route]bool{}
	for _, p := range plan.Placement {
		top, r := b.Of(p.Resource), route{related.Of(s, p.Resource), from[p.Resource], p.Node}
		if top == nil || top.Kind == policy.Clone || p.Role == policy.RoleStopped || r.from == r.to || failed[route{set: r.set, from: r.from}] {
			continue
		}
		routes[p.Resource] = r
		early[r] = early[r] || slices.ContainsFunc(needs[top], func(clone *policy.Resource) bool {
			return starting[decide.TopOn{Top: clone, Node: r.to}] && runs[decide.TopOn{Top: clone, Node: r.from}] && !stopping[decide.TopOn{Top: clone, Node: r.from}]
		})
	}
	held := map[string]bool{}
	for name, r := range routes { // related resources that take the same route wait too
		held[name] = early[r]
	}
	return held
}

// changingInstances says where clones start without waiting for any stop, and where they stop.
func changingInstances(s *state.State, plan *policy.Plan, b decide.TopIndex) (starting, stopping map[decide.TopOn]bool) {
	starting, stopping = map[decide.TopOn]bool{}, map[decide.TopOn]bool{}
	note := func(a *policy.Action, node string, free bool) {
		switch top := b.Of(a.Resource); {
		case top == nil || top.Kind != policy.Clone || a.Kind != policy.ResourceAction:
		case a.Task == policy.TaskStart && free:
			starting[decide.TopOn{Top: top, Node: node}] = true
		case a.Task == policy.TaskStop:
			stopping[decide.TopOn{Top: top, Node: node}] = true
		}
	}
	for _, op := range s.Pending {
		note(&op.Action, op.Node, true)
	}
	behind := decide.Behind(plan.Actions, func(a *policy.Action) bool {
		return a.Kind == policy.ResourceAction && a.Task == policy.TaskStop && a.Class != "stonith"
	})
	for i := range plan.Actions {
		a := &plan.Actions[i]
		note(a, a.Node, !behind[a.ID])
	}
	return starting, stopping
}
