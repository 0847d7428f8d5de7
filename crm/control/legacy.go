package control

import (
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// forgetEndedAlone clears failures that are not real. A node without quorum stops its resources itself, and before
// log format 8 each stop reaches the log as a failed monitor with a fixed sentence. Once the resource is recovered,
// that failure is cleared, so that it neither counts towards migration-threshold nor needs a cleanup.
func (t *turn) forgetEndedAlone() {
	for _, node := range mapkeys.Sorted(t.c.state.Nodes) {
		n := t.c.state.Nodes[node]
		if n.Phase != state.PhaseMember {
			continue
		}
		for _, key := range mapkeys.Sorted(n.Failures) {
			f := n.Failures[key]
			if f.Reason != state.StoppedAlone && f.Reason != state.DemotedAlone {
				continue
			}
			instance, operation, _ := strings.Cut(key, "#")
			h := n.History[instance]
			if h == nil || t.busyWith(instance) {
				continue
			}
			last, _ := h.LastRecord(instance)
			if last.LastChange >= f.Last && slices.Contains([]string{policy.TaskStart, policy.TaskStop, policy.TaskPromote, policy.TaskDemote}, last.Operation) {
				t.propose(fmt.Sprintf("forget %s on %s at %d", key, node, f.Last), state.Command{Cleanup: &state.Cleanup{Resource: instance, Node: node, Operation: operation}})
			}
		}
	}
}

// busyWith says whether an operation of a resource is in flight.
func (t *turn) busyWith(instance string) bool {
	for _, op := range t.c.state.Pending {
		if state.BaseName(op.Action.Resource) == state.BaseName(instance) {
			return true
		}
	}
	return false
}
