package api

import (
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/internal/service/nodetest"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// A tracked script takes its node attribute away when it stops, and what prefers that node for it
// moves. A preview therefore decides once more without such attributes.

// withoutEndedReports is a state without the attributes that a location reads, and whose clone runs on their node in
// current and not in placed. It is st if there are none.
func withoutEndedReports(st *state.State, current, placed []policy.Placement, now time.Time) *state.State {
	tested := nodetest.TestedAttributes(st.Config.Policy)
	if len(tested) == 0 {
		return st
	}
	stays := lookup.ByResource(placed)
	for _, p := range current {
		name := state.BaseName(p.Resource)
		if name == p.Resource || !lookup.Active(p) || slices.ContainsFunc(stays[name], func(q policy.Placement) bool { return q.Node == p.Node }) {
			continue
		}
		if _, read := tested[name]; !read || !deletesReport(state.FindResource(st.InForce(), name)) {
			continue
		}
		st = lookup.Supposing(st, state.Command{SetAttribute: &state.SetAttribute{Node: p.Node, Name: name, Delete: true}}, now)
	}
	return st
}

// deletesReport recognizes a tracked script, whose node attribute has its name. A test of the network leaves its result.
func deletesReport(r *policy.Resource) bool {
	return r != nil && r.Class == agents.BuiltIn && r.Type == "process" && slices.ContainsFunc(r.Params, func(set policy.NVSet) bool {
		return slices.ContainsFunc(set.Pairs, func(p policy.Pair) bool { return p.Name == "command" && strings.Contains(p.Value, "--delete") })
	})
}
