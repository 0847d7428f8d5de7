package api

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/change/precheck"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/internal/service/lb"
	"github.com/holdfast-ha/holdfast/crm/internal/service/nodetest"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// The stored result of a tracked script or of a clone's check lags behind the service. In a rolling update the node
// that was just worked on still passes, so a command that hands an address to it runs them once.

// handover is the move of a resource that depends on a test or clone, which runs on both nodes.
type handover struct{ resource, needs, from, to string }

// handovers are those among some moves.
func handovers(c *policy.Config, moves []lookup.Movement) (out []handover) {
	if len(moves) == 0 {
		return nil
	}
	add := func(resource, needs string) {
		parts := state.Descendants(state.FindResource(c, resource))
		for _, m := range moves {
			if parts[m.Resource] && len(m.From) == 1 && len(m.To) == 1 && m.From[0].Node != m.To[0].Node {
				out = append(out, handover{resource, needs, m.From[0].Node, m.To[0].Node})
				return
			}
		}
	}
	tests, clones := nodetest.All(c), map[string]bool{}
	for _, top := range c.Resources {
		clones[top.ID] = top.Kind == policy.Clone
	}
	for _, t := range tests {
		add(t.Resource, t.Name)
		delete(clones, lookup.CloneOf(c, t.Name))
	}
	for _, tie := range state.Ties(c) {
		if clones[tie.With] && !tie.Apart {
			add(tie.Resource, tie.With)
		}
	}
	return out
}

// failsAfterHandover says that a resource would go to a node where what it needs fails now, from one where
// that passes, or is "". Only scripts and checks that are in force are run.
func (s *Server) failsAfterHandover(ctx context.Context, c *policy.Config, moves []lookup.Movement, now time.Time) string {
	all := handovers(c, moves)
	if len(all) == 0 {
		return ""
	}
	ctx, cancel := context.WithTimeout(ctx, checkLimit)
	defer cancel()
	st := s.backend.State()
	scripts, known := precheck.Scripts(st, now), map[arrival][]apitypes.CheckResult{}
	failures := func(at arrival) []apitypes.CheckResult {
		if _, asked := known[at]; !asked {
			results := s.tryAll(ctx, s.trialsOn(st, scripts, at.resource, at.node))
			known[at] = slices.DeleteFunc(results, func(r apitypes.CheckResult) bool { return r.Result != apitypes.CheckFailed })
		}
		return known[at]
	}
	for _, h := range all { // the old node last: leaving a hung service must not wait for its check
		if there := failures(arrival{h.needs, h.to}); len(there) > 0 && len(failures(arrival{h.needs, h.from})) == 0 {
			return fmt.Sprintf("%s may not serve on %s: %s fails there now: %s", h.resource, h.to, there[0].Resource, discreet(st, []string{there[0].Answer}))
		}
	}
	return ""
}

// stopsTested names the managed resources that stay on a node while a service stops there which their tracked script
// seems to test. They serve nobody until the script has failed often enough. placement is the one after the actions.
// notes name those that are left alone there, and those that leave without such a stop waiting for them.
func stopsTested(st *state.State, placement []policy.Placement, actions []policy.Action, now time.Time) (out, notes []string) {
	c := st.Config.Policy
	tests := nodetest.All(c)
	if len(tests) == 0 {
		return nil, nil
	}
	scripts := precheck.Scripts(st, now)
	managed := slices.DeleteFunc(slices.Clone(placement), func(p policy.Placement) bool { return p.Unmanaged })
	for _, t := range tests {
		nodes, parts := lookup.ActiveNodes(st, managed, t.Resource), lb.WithVirtualServers(c, t.Resource)
		for _, a := range actions {
			name, script := state.BaseName(a.Resource), scripts[t.Name][a.Node]
			if a.Task != policy.TaskStop || script == nil || scripts[name] != nil || parts[name] {
				continue
			}
			if r := state.FindResource(c, name); r == nil || r.Kind != policy.Primitive || !script.Tests(r) {
				continue
			}
			if slices.Contains(nodes, a.Node) {
				out = append(out, testedStop(st, t, name, a.Node, actions))
			} else if slices.Contains(lookup.ActiveNodes(st, placement, t.Resource), a.Node) {
				notes = append(notes, fmt.Sprintf("%s stops on %s, and %s seems to test it: %s is unmanaged or in maintenance, so it stays there and may serve nobody", name, a.Node, t.Name, t.Resource))
			} else if len(nodes) > 0 && lookup.CloneOf(c, name) != "" && overtakes(a, parts, actions) {
				notes = append(notes, fmt.Sprintf(`%s may stop on %s before %s has left, and serves nobody meanwhile; an order with first = %s, then = %[3]s and kind = "Optional" avoids that`, name, a.Node, t.Resource, lookup.CloneOf(c, name)))
			}
		}
	}
	return out, notes
}

// overtakes reports whether some resources stop on the node of an action, and it waits for none of these stops.
func overtakes(a policy.Action, resources map[string]bool, actions []policy.Action) bool {
	behind := lb.Behind(actions, func(other policy.Action) bool {
		return other.Task == policy.TaskStop && other.Node == a.Node && resources[other.Resource]
	})
	return len(behind) > 0 && !behind[a.ID]
}

// testedStop advises a move only if the service goes on somewhere.
func testedStop(st *state.State, t nodetest.Test, service, node string, actions []policy.Action) string {
	left := st.Instances(service)
	for _, a := range actions {
		if a.Task == policy.TaskStop && state.BaseName(a.Resource) == service {
			delete(left, a.Node)
		}
	}
	if len(left) == 0 {
		return fmt.Sprintf("%s stops wherever it runs, and %s seems to test it: %s may serve nobody until it is back", service, t.Name, t.Resource)
	}
	return fmt.Sprintf("%s stops on %s, and %s seems to test it: %s stays there until the script has noticed; to move it first: 'crm resource ban %[4]s %[2]s'", service, node, t.Name, t.Resource)
}
