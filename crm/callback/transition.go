package callback

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/policy"
)

// transitionSummary has one line for each fencing and each instance that a plan changes:
// "Move       web   ( n1 -> n2 )".
func transitionSummary(plan *policy.Plan) []string {
	var lines, names []string
	tasks := map[string]map[string]bool{}
	for _, a := range plan.Actions {
		if a.Kind == policy.FenceAction {
			reason := ""
			if i := slices.IndexFunc(plan.Nodes, func(n policy.NodeView) bool { return n.Name == a.Node }); i >= 0 {
				reason = plan.Nodes[i].Reason
			}
			lines = append(lines, fmt.Sprintf("Fence (%s) %s '%s'", a.Task, a.Node, reason))
		} else if a.Resource != "" {
			if tasks[a.Resource] == nil {
				tasks[a.Resource] = map[string]bool{}
			}
			tasks[a.Resource][a.Task] = true
		}
	}
	from, to := map[string]policy.Placement{}, map[string]policy.Placement{}
	width := 0
	for i, p := range slices.Concat(plan.Current, plan.Placement) {
		side := from
		if i >= len(plan.Current) {
			side = to
		}
		if p.Role != policy.RoleStopped && p.Node != "" {
			side[p.Resource] = p
		}
		if tasks[p.Resource] != nil && !slices.Contains(names, p.Resource) {
			names, width = append(names, p.Resource), max(width, len(p.Resource))
		}
	}
	for _, name := range names {
		if verb, where := change(from[name], to[name], tasks[name]); verb != "" {
			lines = append(lines, fmt.Sprintf("%-10s %-*s   ( %s )", verb, width, name, where))
		}
	}
	return lines
}

// change names what becomes of an instance, given the tasks of its actions. A placement without
// a node is stopped.
func change(from, to policy.Placement, tasks map[string]bool) (verb, where string) {
	roles := fmt.Sprintf("%s -> %s %s", cmp.Or(from.Role, policy.RoleStopped), to.Role, to.Node)
	switch {
	case from.Node == "" && to.Node == "":
		return "", ""
	case to.Node == "":
		return "Stop", place(from)
	case from.Node == "" && to.Role != policy.RolePromoted:
		return "Start", to.Node
	case from.Node == "":
		return "Promote", roles
	case from.Node != to.Node:
		verb = "Move"
		if from.Failed {
			verb = "Recover"
		} else if tasks[policy.TaskMigrateTo] {
			verb = "Migrate"
		}
		return verb, place(from) + " -> " + place(to)
	case from.Role != to.Role && to.Role == policy.RolePromoted:
		return "Promote", roles
	case from.Role != to.Role && from.Role == policy.RolePromoted:
		return "Demote", roles
	case tasks[policy.TaskStop] && from.Failed:
		return "Recover", place(to)
	case tasks[policy.TaskStop]:
		return "Restart", place(to)
	case tasks[policy.TaskReload]:
		return "Reload", place(to)
	}
	return "", ""
}

// place is the node of an instance, after its role if it is one of a promotable clone.
func place(p policy.Placement) string {
	return strings.TrimPrefix(string(p.Role)+" "+p.Node, string(policy.RoleStarted)+" ")
}
