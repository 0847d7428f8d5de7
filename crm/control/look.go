package control

import (
	"iter"
	"slices"
	"strconv"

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
