package control

import (
	"iter"
	"slices"
	"strconv"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// reprobe probes resources that are believed to run and whose failures an operator has
// cleaned up. The policy engine would not, because it sees them as healthy.
func (t *turn) reprobe() {
	flight := t.inFlight()
	var batch []state.Operation
	for _, node := range mapkeys.Sorted(t.c.state.Nodes) {
		n := t.c.state.Nodes[node]
		for _, name := range slices.Sorted(toReprobe(n)) {
			if a := probeOf(n.History[name], name, node); !flight.conflicts(a) {
				batch = append(batch, t.operation(a))
			}
		}
	}
	if len(batch) > 0 {
		t.propose("look "+strconv.FormatUint(t.c.state.Index, 10), state.Command{Begin: &state.Begin{Seen: t.c.state.Index, Ops: batch}})
	}
}

// toReprobe yields the resources on a node that are marked for a new probe; usually there
// are none.
func toReprobe(n *state.Node) iter.Seq[string] {
	return func(yield func(string) bool) {
		if n.Phase != state.PhaseMember {
			return
		}
		for name, h := range n.History {
			if h.Look && h.Last != nil && !yield(name) {
				return
			}
		}
	}
}

// awaitsReprobe reports whether a recurring monitor must wait for the resource's new probe. A
// resource that a monitor finds stopped counts as failed; one that a probe finds stopped
// does not.
func awaitsReprobe(n *state.Node, a policy.Action) bool {
	h := n.History[decide.HistoryName(a)]
	return a.Task == policy.TaskMonitor && h != nil && h.Look && h.Last != nil
}

// probeOf returns a probe for a resource that is believed to run, with the parameters that
// it was started with.
func probeOf(h *state.ResourceHistory, name, node string) policy.Action {
	a := *h.Last
	a.ID, a.Task, a.IntervalMS, a.Detail = name+"_monitor_0@"+node, policy.TaskMonitor, 0, ""
	a.Class, a.Provider, a.Type = h.Class, h.Provider, h.Type
	return a
}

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
