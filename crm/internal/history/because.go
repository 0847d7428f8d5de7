package history

import (
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// reasons are those of an order, as they read when it has been carried out.
func reasons(s *state.State, a *policy.Action) string {
	var texts []string
	for _, r := range a.Reasons {
		if text := because(s, a.Task, r); text != "" {
			texts = append(texts, text)
		}
	}
	return strings.Join(texts, "; ")
}

// because words a reason for the past. The engine gives it for the plan, in which the node is still
// to be fenced and the other resource still to be started.
func because(s *state.State, task string, r policy.Reason) string {
	begins := task == policy.TaskStart || task == policy.TaskPromote
	switch {
	case begins && r.Rule == "node-lost" && strings.HasPrefix(r.Text, "node "+r.Object+" is unclean"):
		n := s.Nodes[r.Object]
		if n != nil && n.Phase != state.PhaseLost && slices.ContainsFunc(s.FenceLog, func(f state.FenceRecord) bool { return f.Target == r.Object && f.OK }) {
			return "it ran on " + r.Object + ", which has been fenced"
		}
		return "it ran on " + r.Object + ", which is lost"
	case r.Rule == "unprotected" && strings.HasPrefix(r.Text, "as soon as"):
		return "it waited for the fence device " + r.Object
	case r.Rule != "requires":
	case begins && r.Text == r.Object+" has to start":
		return "it waited for " + r.Object + ", which has started"
	case !begins && r.Text == r.Object+" has to start":
		return "it needs " + r.Object + ", which has to be started again"
	case !begins && r.Text == r.Object+" has to stop":
		return "it needs " + r.Object + ", which has to stop"
	}
	return r.Text
}
