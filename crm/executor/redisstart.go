package executor

import (
	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/state"
)

// The start of a Redis replica lasts until it has copied its primary. If that is lost meanwhile, the agent
// waits until the timeout, and the next promotion waits for the agent.

func isRedis(op *state.Operation) bool { return op.Class == "ocf" && op.Type == "redis" }

// otherInstances says whether the other nodes have a primary, and a replica, of an operation's resource.
// Those that a monitor has found dead since the order do not count.
func otherInstances(s *state.State, op *state.Operation) (primary, replica bool) {
	for _, n := range s.Nodes {
		for instance, h := range n.History {
			if n.Name == op.Node || state.BaseName(instance) != state.BaseName(op.Action.Resource) || !n.MayRun(instance) || diedAfter(h, op.Index) {
				continue
			}
			primary, replica = primary || n.Promoted(instance), replica || !n.Promoted(instance)
		}
	}
	return primary, replica
}

func diedAfter(h *state.ResourceHistory, index uint64) bool {
	for _, r := range h.Records {
		if r.CallID > int64(index) && r.IntervalMS > 0 && agents.Code(r.RC) == agents.NotRunning {
			return true
		}
	}
	return false
}
