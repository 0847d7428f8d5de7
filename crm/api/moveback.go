package api

import (
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/control"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// fixedScores are the agents that do not change their promotion scores at a demotion or promotion.
var fixedScores = []string{"ocf:heartbeat:redis"}

// keepsScores says whether a resource has such an agent. Only then can the end of a promoted role's
// move be foreseen: other agents raise the score of the instance that they promote.
func keepsScores(r *policy.Resource) bool {
	if slices.Contains(fixedScores, r.Class+":"+r.Provider+":"+r.Type) {
		return true
	}
	return slices.ContainsFunc(r.Children, func(child policy.Resource) bool { return keepsScores(&child) })
}

// wentBack reports an operator's move of a promoted role that has ended with the role elsewhere.
func wentBack(s *state.State, d *control.Decision, m state.Move) []policy.Blocked {
	if m.Node == "" || m.Returns || !promotable(s.Config.Policy, m.Resource) {
		return nil
	}
	at := homes(s, d.Plan.Current, m.Resource)
	if len(at) == 0 || slices.Contains(at, m.Node) {
		return nil
	}
	why := "the move has ended with the role on " + strings.Join(at, ", ") + ": see 'crm explain " + m.Resource + " " + m.Node + "'"
	return []policy.Blocked{{Resource: m.Resource, Node: m.Node, Task: policy.TaskPromote, Reasons: []policy.Reason{{Rule: "move", Object: m.Resource, Text: why}}}}
}
