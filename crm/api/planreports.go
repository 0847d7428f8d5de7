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

	"github.com/holdfast-ha/holdfast/crm/internal/change/precheck"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// Later is what follows a plan once the clones that it starts have set their node attributes.
type Later struct {
	If    []string   `json:"if"` // the values that are supposed: "chk_nginx = passes on n1"
	Moves []Movement `json:"moves"`
}

// LaterText is a sentence about Later, or "".
func (p *Plan) LaterText() string {
	if p.Later == nil {
		return ""
	}
	moves := make([]string, len(p.Later.Moves))
	for i, m := range p.Later.Moves {
		moves[i] = m.String()
	}
	return "Then, once " + strings.Join(p.Later.If, " and ") + ": " + strings.Join(moves, ", ")
}

// foreseeReports completes a plan that starts a clone which sets a node attribute, as a tracked script or
// a ping does. The attribute is missing until then, so the decision is made once more with it.
func (s *Server) foreseeReports(p *Plan, from, to *state.State, now time.Time, quorum bool) {
	reported, supposed := withReports(from, to, p.Actions, now)
	if reported == to {
		return
	}
	then, err := s.plan(from, reported, now, quorum)
	if err != nil {
		return // the plan stands without this remark
	}
	if moves := movements(p.Placement, then.Placement); len(moves) > 0 {
		p.Later, p.adopted = &Later{If: supposed, Moves: moves}, then.adopted
		p.Resets = append(p.Resets, slices.DeleteFunc(then.Resets, func(text string) bool { return slices.Contains(p.Resets, text) })...)
	}
}

// withReports is a state with the attributes that the clones which some actions start are taken to set or to mend.
// A node whose ban ends is taken to be mended too, since its tests pass only some runs later. It is to if there are none.
func withReports(from, to *state.State, actions []policy.Action, now time.Time) (reported *state.State, supposed []string) {
	reported = to
	tests := nodeTests(to.Config.Policy)
	scripts := sync.OnceValue(func() map[string]map[string]precheck.Script { return precheck.Scripts(to, now) })
	suppose := func(node, name, value string) {
		if next, err := imagine(reported, state.Command{SetAttribute: &state.SetAttribute{Node: node, Name: name, Value: value}}, now); err == nil {
			reported, supposed = next, append(supposed, fmt.Sprintf("%s = %s on %s", name, value, node))
		}
	}
	for _, t := range tests {
		for _, node := range mapkeys.Sorted(t.failing(reported)) {
			if bannedFrom(from, t.resource, node) && !bannedFrom(to, t.resource, node) {
				suppose(node, t.name, t.good)
			}
		}
	}
	for _, a := range actions {
		if a.Task != policy.TaskStart || !strings.Contains(a.Resource, ":") || promotable(to.Config.Policy, state.BaseName(a.Resource)) {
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
		return r.Node == node && r.Score == "-INFINITY" && withVirtualServers(st.Config.Policy, resource)[r.Resource]
	})
}

// mendedBy are the good results of the tracked scripts that fail on the node of a start, and seem to test what starts.
func mendedBy(st *state.State, start policy.Action, tests []nodeTest, scripts func() map[string]map[string]precheck.Script) map[string]string {
	out, name := map[string]string{}, state.BaseName(start.Resource)
	for _, t := range tests {
		if t.failing(st)[start.Node] == "" || scripts()[name] != nil {
			continue
		}
		if r := state.FindResource(st.Config.Policy, name); r != nil && scripts()[t.name][start.Node].Tests(r) {
			out[t.name] = t.good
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
	known := testedAttributes(st.Config.Policy)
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

// testedAttributes are those that locations read, with the values that they look for.
func testedAttributes(c *policy.Config) map[string][]string {
	known := map[string][]string{}
	for _, k := range c.Constraints {
		if k.Location != nil {
			noteTested(known, k.Location.Rules...)
		}
	}
	return known
}

func noteTested(known map[string][]string, rules ...policy.Rule) {
	for _, r := range rules {
		if name := r.ScoreAttribute; name != "" {
			known[name] = append(known[name], "")
		}
		for _, c := range r.Conditions {
			if t := c.Attribute; t != nil && !strings.HasPrefix(t.Attribute, "#") {
				known[t.Attribute] = append(known[t.Attribute], t.Value)
			} else if c.Rule != nil {
				noteTested(known, *c.Rule)
			}
		}
	}
}

// countResets adds to a plan the connections that it would end, as the directors count them.
func (s *Server) countResets(ctx context.Context, p *Plan) {
	if p != nil {
		p.Resets = slices.Concat(p.Resets, s.unfinishedDrains(ctx, p.Actions), s.displaced(ctx, p.adopted))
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
	v := viewOf(s.backend.State(), s.backend.Cluster(), time.Now())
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
