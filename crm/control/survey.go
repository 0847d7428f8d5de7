package control

import (
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// Survey returns probes for the end of a maintenance, during which an operator may have
// moved resources by hand. wanted selects by history name and node. Resources with an
// operation in flight, and probes beyond a node's limit, are left out; the caller surveys
// again for them.
//
// Invariant: these are probes only, and nothing is forgotten for them. Until a node has
// answered, what was known of it stands, with its failures.
func Survey(s *state.State, now time.Time, dc string, wanted func(resource, node string) bool) ([]state.Operation, error) {
	t := &turn{c: &Controller{cfg: DefaultConfig(dc), state: s}, now: now}
	probes, err := probesFor(s, now, dc, wanted)
	if err != nil {
		return nil, err
	}
	flight, room := t.inFlight(), t.room()
	var batch []state.Operation
	for _, a := range probes {
		if !flight.conflicts(a) && room.has(a) {
			room.take(a.Node, a.Class, a.Type)
			flight.add(a)
			batch = append(batch, t.operation(a))
		}
	}
	return batch, nil
}

// probesFor returns a probe for each wanted resource and member, whatever is known of it there.
func probesFor(s *state.State, now time.Time, dc string, wanted func(resource, node string) bool) ([]policy.Action, error) {
	var out []policy.Action
	for _, node := range mapkeys.Sorted(s.Nodes) {
		n := s.Nodes[node]
		for _, name := range mapkeys.Sorted(n.History) {
			if h := n.History[name]; n.Phase == state.PhaseMember && h.Last != nil && h.Class != "stonith" && wanted(name, node) {
				out = append(out, probeOf(h, name, node))
			}
		}
	}
	// Hide the history of resources that are believed stopped, so that the engine probes them.
	idle := func(resource, node string) bool {
		h := s.Nodes[node].History[resource]
		return h.Last == nil && h.Class != "stonith" && wanted(resource, node)
	}
	plan, err := policy.Decide(state.Unasked(s, idle).Input(now.Truncate(time.Second), dc, true))
	if err != nil {
		return nil, err
	}
	for _, a := range plan.Actions {
		if decide.IsProbe(a) && a.Class != "stonith" && wanted(decide.HistoryName(a), a.Node) {
			out = append(out, a)
		}
	}
	return out, nil
}
