package api

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/change/precheck"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/health"
	"github.com/holdfast-ha/holdfast/crm/internal/service/lb"
	"github.com/holdfast-ha/holdfast/crm/internal/service/nodetest"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// foreseeReports completes a plan that starts a clone which sets a node attribute, as a tracked script or
// a ping does. The attribute is missing until then, so the decision is made once more with it.
func (s *Server) foreseeReports(p *apitypes.Plan, from, to *state.State, now time.Time, quorum bool) {
	reported, supposed := withReports(from, to, p.Actions, now)
	if reported == to {
		return
	}
	then, err := s.plan(from, reported, now, quorum)
	if err != nil {
		return // the plan stands without this remark
	}
	if moves := lookup.Movements(p.Placement, then.Placement); len(moves) > 0 {
		p.Later, p.Adopted = &apitypes.Later{If: supposed, Moves: moves}, then.Adopted
		p.Resets = append(p.Resets, slices.DeleteFunc(then.Resets, func(text string) bool { return slices.Contains(p.Resets, text) })...)
	}
}

// withReports is a state with the attributes that the clones which some actions start are taken to set or to mend.
// A node whose ban ends is taken to be mended too, since its tests pass only some runs later. It is to if there are none.
func withReports(from, to *state.State, actions []policy.Action, now time.Time) (reported *state.State, supposed []string) {
	reported = to
	tests := nodetest.All(to.Config.Policy)
	scripts := sync.OnceValue(func() map[string]map[string]precheck.Script { return precheck.Scripts(to, now) })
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
func mendedBy(st *state.State, start policy.Action, tests []nodetest.Test, scripts func() map[string]map[string]precheck.Script) map[string]string {
	out, name := map[string]string{}, state.BaseName(start.Resource)
	for _, t := range tests {
		if t.Failing(st)[start.Node] == "" || scripts()[name] != nil {
			continue
		}
		if r := state.FindResource(st.Config.Policy, name); r != nil && scripts()[t.Name][start.Node].Tests(r) {
			out[t.Name] = t.Good
		}
	}
	return out
}

// unservedOnceReported is [Server.unfitDirector] for the moves that follow those attributes. placement is the one after the actions.
// The scripts are not run, since what they test has yet to start.
func (s *Server) unservedOnceReported(ctx context.Context, to *state.State, placement []policy.Placement, actions []policy.Action, now time.Time) string {
	reported, supposed := withReports(s.backend.State(), to, actions, now)
	if reported == to {
		return ""
	}
	then, err := s.decide(reported, now)
	if err != nil {
		return ""
	}
	why := s.unfitDirector(ctx, reported, placement, then.Plan.Placement, now)
	if why == "" {
		return ""
	}
	return "once " + strings.Join(supposed, " and ") + ", " + why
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

// countResets adds to a plan the connections that it would end, as the directors count them.
func (s *Server) countResets(ctx context.Context, p *apitypes.Plan) {
	if p != nil {
		p.Resets = slices.Concat(p.Resets, s.unfinishedDrains(ctx, p.Actions), s.displaced(ctx, p.Adopted))
	}
}

// countLosses does the same for the answer to a command, since a script is shown no plan.
func (s *Server) countLosses(ctx context.Context, f *forecast) {
	f.balancing.Resets = slices.Concat(f.balancing.Resets, s.unfinishedDrains(ctx, f.after.Plan.Actions), s.displaced(ctx, f.balancing.Adopted))
}

// displaced asks the directors of some virtual servers how many connections their successors would lose.
// One that does not answer adds nothing.
func (s *Server) displaced(ctx context.Context, resources []string) (texts []string) {
	if len(resources) == 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, directorLimit)
	defer cancel()
	v := health.BalancerView(s.backend.State(), s.backend.Cluster(), time.Now())
	for _, name := range resources {
		st, err := s.backend.Directed(ctx, v.Director(name), name, v.State.Index)
		if err != nil {
			continue
		}
		if t := v.Counted(name, *st).Takeover; t != nil && t.Reshuffled {
			texts = append(texts, name+" would reset some of the connections that have been silent since its last change of director, if there are any: its servers have changed meanwhile")
		}
		if st.Displaced > 0 {
			texts = append(texts, fmt.Sprintf("%s would reset %d of its connections now: they are older than a change of its servers or of its way back; 'crm lb %[1]s' counts them", name, st.Displaced))
		}
	}
	return texts
}
