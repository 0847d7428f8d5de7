package preview

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/change/precheck"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/internal/service/lb"
	"github.com/holdfast-ha/holdfast/crm/internal/service/nodetest"
	"github.com/holdfast-ha/holdfast/crm/internal/service/track"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// foreseeReports completes the preview of a change that starts a clone which sets a node attribute, as a tracked
// script or a ping does. The attribute is missing until then, so the decision is made once more with it.
func (p *Preview) foreseeReports() {
	reported, supposed := withReports(p.From, p.To, p.Plan.Actions, p.Now)
	if reported == p.To {
		return
	}
	then, err := p.compare(p.From, p.Before, reported)
	if err != nil {
		return // the plan stands without this remark
	}
	if moves := lookup.Movements(p.Plan.Placement, then.Plan.Placement); len(moves) > 0 {
		p.Reported, p.Plan.Later = then, &apitypes.Later{If: supposed, Moves: moves}
	}
}

// withReports is a state with the attributes that the clones which some actions start are taken to set or to mend.
// A node whose ban ends is taken to be mended too, since its tests pass only some runs later. It is to if there are none.
func withReports(from, to *state.State, actions []policy.Action, now time.Time) (reported *state.State, supposed []string) {
	reported = to
	tests := nodetest.All(to.Config.Policy)
	var scripts map[string]map[string]precheck.Script // only a test that fails can be mended
	if slices.ContainsFunc(tests, func(t nodetest.Test) bool { return len(t.Failing(to)) > 0 }) {
		scripts = precheck.Scripts(to, now)
	}
	suppose := func(node, name, value string) {
		if next, err := lookup.Imagine(reported, state.Command{SetAttribute: &state.SetAttribute{Node: node, Name: name, Value: value}}, now); err == nil {
			reported, supposed = next, append(supposed, fmt.Sprintf("%s = %s on %s", name, value, node))
		}
	}
	for _, t := range tests {
		for _, node := range mapkeys.Sorted(t.Failing(reported)) {
			if bannedFrom(from, t.Resource, node) && !bannedFrom(to, t.Resource, node) {
				suppose(node, t.Name, t.Good)
			}
		}
	}
	for _, a := range actions {
		if a.Task != policy.TaskStart || !strings.Contains(a.Resource, ":") || lookup.Promotable(to.Config.Policy, state.BaseName(a.Resource)) {
			continue
		}
		values := mendedBy(reported, a, tests, scripts)
		maps.Copy(values, reportsOf(reported, state.BaseName(a.Resource), a.Node))
		for _, name := range mapkeys.Sorted(values) {
			suppose(a.Node, name, values[name])
		}
	}
	return reported, supposed
}

// bannedFrom reports whether an operator has banned a part of a resource, or one of its virtual servers, from a node.
func bannedFrom(st *state.State, resource, node string) bool {
	return slices.ContainsFunc(st.Settings.Rules, func(r state.ManualRule) bool {
		return r.Node == node && r.Score == "-INFINITY" && lb.WithVirtualServers(st.Config.Policy, resource)[r.Resource]
	})
}

// mendedBy are the good results of the tracked scripts that fail on the node of a start, and seem to test what starts.
func mendedBy(st *state.State, start policy.Action, tests []nodetest.Test, scripts map[string]map[string]precheck.Script) map[string]string {
	out, name := map[string]string{}, state.BaseName(start.Resource)
	for _, t := range tests {
		if t.Failing(st)[start.Node] == "" || scripts[name] != nil {
			continue
		}
		if r := state.FindResource(st.Config.Policy, name); r != nil && scripts[t.Name][start.Node].TestsResource(r) {
			out[t.Name] = t.Good
		}
	}
	return out
}

// reportsOf are the attributes that a clone is taken to set on a node: those that a location reads, that
// the node lacks, and that only nodes with an instance have. Each has the highest value of those nodes
// and of the rules, which is the good one: "passes", "yes", or the most answers to a ping.
func reportsOf(st *state.State, clone, node string) map[string]string {
	known := nodetest.TestedAttributes(st.Config.Policy)
	if len(known) == 0 {
		return nil
	}
	runs, out := st.Instances(clone), map[string]string{}
	for name, values := range known {
		set, onlyThere := false, true
		for other, n := range st.Nodes {
			if value, has := n.Attributes[name]; has && n.Phase == state.PhaseMember {
				_, there := runs[other]
				set, onlyThere, values = true, onlyThere && there && other != node, append(values, value)
			}
		}
		if set && onlyThere {
			out[name] = slices.MaxFunc(values, func(a, b string) int {
				x, _ := strconv.Atoi(a)
				y, _ := strconv.Atoi(b)
				return cmp.Or(cmp.Compare(x, y), strings.Compare(a, b))
			})
		}
	}
	return out
}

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
		if _, read := tested[name]; !read || !track.DeletesAttribute(state.FindResource(st.InForce(), name)) {
			continue
		}
		st = lookup.Supposing(st, state.Command{SetAttribute: &state.SetAttribute{Node: p.Node, Name: name, Delete: true}}, now)
	}
	return st
}
