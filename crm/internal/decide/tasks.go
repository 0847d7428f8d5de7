package decide

import (
	"cmp"
	"slices"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// Undoes maps a stop or demotion to the task that undoes it.
var Undoes = map[string]string{policy.TaskStop: policy.TaskStart, policy.TaskDemote: policy.TaskPromote}

// InFlightKeys are the ids that operations in flight had in their plans.
func InFlightKeys(s *state.State) map[string]bool {
	keys := make(map[string]bool, len(s.Pending))
	for _, op := range s.Pending {
		keys[op.Key] = true
	}
	return keys
}

// Instances are the active ones of some resources, or, where some are promoted, these.
func Instances(list []policy.Placement, parts map[string]bool) []policy.Placement {
	var all, promoted []policy.Placement
	for _, p := range list {
		if !parts[state.BaseName(p.Resource)] || p.Role == policy.RoleStopped {
			continue
		}
		if all = append(all, p); p.Role == policy.RolePromoted {
			promoted = append(promoted, p)
		}
	}
	if len(promoted) > 0 {
		return promoted
	}
	return all
}

// Begins says whether a task makes something run.
func Begins(task string) bool {
	return task == policy.TaskStart || task == policy.TaskPromote || task == policy.TaskMigrateTo || task == policy.TaskMigrateFrom
}

// HistoryName is the name under which the history keeps an action's resource.
func HistoryName(a policy.Action) string {
	return cmp.Or(a.HistoryID, a.Resource)
}

// PromotedOn are the nodes with a healthy promoted instance of some resources.
func PromotedOn(list []policy.Placement, parts map[string]bool) (nodes []string) {
	for _, p := range Instances(list, parts) {
		if p.Role == policy.RolePromoted && !p.Failed && p.Pending == "" {
			nodes = append(nodes, p.Node)
		}
	}
	return nodes
}

// Ends says whether a task makes something end.
func Ends(task string) bool { return task == policy.TaskStop || task == policy.TaskDemote }

// IsProbe reports whether an action is a monitor that runs once.
func IsProbe(a policy.Action) bool {
	return a.Kind == policy.ResourceAction && a.Task == policy.TaskMonitor && a.IntervalMS == 0
}

// Behind returns the ids of the actions that match, and of all that wait for one of them. Predecessors come first in actions.
func Behind(actions []policy.Action, match func(*policy.Action) bool) map[string]bool {
	behind := map[string]bool{}
	for i := range actions {
		if a := &actions[i]; match(a) || slices.ContainsFunc(a.After, func(id string) bool { return behind[id] }) {
			behind[a.ID] = true
		}
	}
	return behind
}
