package preview

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// notFromFiles takes the place in a file from reasons that an operator's setting causes. The engine
// sees only the meta-attribute, and names the resource's block for it.
func notFromFiles(st *state.State, actions []policy.Action) {
	set := map[string]bool{}
	state.EachResource(st.Config.Policy, func(r *policy.Resource) {
		if st.Settings.Resources[r.ID].TargetRole != "" {
			maps.Copy(set, state.Descendants(r))
		}
	})
	for _, a := range actions {
		for i, why := range a.Reasons {
			if why.Rule == "target-role" && set[why.Object] {
				a.Reasons[i].Pos = policy.Pos{}
			}
		}
	}
}

// newActions are those that nobody was about to do before, of decisions that follow each
// other: the next one comes when what was removed has stopped.
func newActions(before *decide.Decision, steps []*decide.Decision, removed []state.Remains) []policy.Action {
	out := []policy.Action{}
	known, heldBefore := map[string]bool{}, lookup.HeldIn(before)
	for _, a := range before.Plan.Actions {
		known[a.ID] = !heldBefore(a)
	}
	gone := state.GoneIn(removed)
	var last []string // stops of what was removed
	for _, d := range steps {
		held := lookup.HeldIn(d)
		var stops []string
		real := lookup.RealActions(d.Plan)
		out = slices.Grow(out, len(real))
		for _, a := range real {
			if known[a.ID] || held(a) {
				continue
			}
			known[a.ID] = true
			if a.Task == policy.TaskStop && gone[state.BaseName(a.Resource)] {
				stops = append(stops, a.ID)
			}
			a.After = append(slices.Clip(a.After), last...)
			out = append(out, a)
		}
		last = append(last, stops...)
	}
	return out
}

// awaitFencing moves the actions that wait for a failed fencing to Blocked, and takes back the
// movements that rest on them.
func awaitFencing(p *apitypes.Plan, waiting map[string]policy.Blocked) {
	held := map[string]bool{}
	for _, b := range waiting {
		held[state.BaseName(b.Resource)] = held[state.BaseName(b.Resource)] || lookup.ChangesRole(b.Task)
	}
	p.Actions = slices.DeleteFunc(p.Actions, func(a policy.Action) bool {
		b, waits := waiting[a.ID]
		if waits && lookup.ChangesRole(a.Task) {
			p.Blocked = append(p.Blocked, b)
		}
		return waits
	})
	p.Moves = slices.DeleteFunc(p.Moves, func(m lookup.Movement) bool { return held[m.Resource] })
}

// tellObstacles rewords the reasons that name an imagined ban, which nobody would find in the configuration.
func tellObstacles(p *apitypes.Plan) {
	reword := func(reasons []policy.Reason) []policy.Reason {
		reasons = slices.Clone(reasons)
		for i, r := range reasons {
			if strings.HasPrefix(r.Object, imaginedBan) {
				reasons[i] = policy.Reason{Rule: "obstacle", Text: "an eligible node lacks a prerequisite of the resource"}
			}
		}
		return slices.Compact(reasons)
	}
	for i := range p.Actions {
		p.Actions[i].Reasons = reword(p.Actions[i].Reasons)
	}
	for i := range p.Blocked {
		p.Blocked[i].Reasons = reword(p.Blocked[i].Reasons)
	}
}

// downAfter names the primitives that serve in a state and not after a plan. The plan's placement
// still has what is left on a node that can not be fenced, and what is blocked. Fence devices serve nobody.
func downAfter(p *apitypes.Plan, from *state.State, before []policy.Placement) []string {
	after := lookup.ByResource(slices.DeleteFunc(slices.Clone(p.Placement), func(at policy.Placement) bool {
		return slices.ContainsFunc(p.Nodes, func(n policy.NodeView) bool { return n.Name == at.Node && n.Unclean }) ||
			slices.ContainsFunc(p.Blocked, func(b policy.Blocked) bool {
				return b.Resource == at.Resource && b.Node == at.Node && (b.Task == policy.TaskStart || b.Task == policy.TaskPromote)
			})
	}))
	serving := slices.DeleteFunc(slices.Clone(before), func(at policy.Placement) bool {
		n := from.Nodes[at.Node]
		return at.Failed || n != nil && n.Phase != state.PhaseMember
	})
	promoted := func(at policy.Placement) bool { return at.Role == policy.RolePromoted }
	var down []string
	for name, was := range lookup.ByResource(serving) {
		if then := after[cmp.Or(p.Renamed[name], name)]; len(then) > 0 && (!slices.ContainsFunc(was, promoted) || slices.ContainsFunc(then, promoted)) {
			continue
		}
		if r := state.FindResource(from.Config.Policy, name); r != nil && r.Class != "stonith" && !slices.Contains(p.AfterPromotion, name) {
			down = append(down, name)
		}
	}
	slices.Sort(down)
	return down
}

// renames finds [Plan.Renamed]. A resource whose start under the new name is held back is none of them.
func renames(p *apitypes.Plan, last, next *policy.Config) map[string]string {
	if last == next {
		return nil
	}
	starts, stops, renamed := map[string]bool{}, map[string]bool{}, map[string]string{}
	for _, m := range p.Moves {
		starts[m.Resource], stops[m.Resource] = len(m.To) > 0, m.Stops()
	}
	for _, b := range p.Blocked {
		delete(starts, state.BaseName(b.Resource))
	}
	for name, old := range state.FormerNames(last, next) {
		if stops[old] && starts[name] {
			renamed[old] = name
		}
	}
	return renamed
}

// afterPromotion names the resources that a plan leaves stopped only for want of a promoted instance.
// An agent sets its promotion score after its start, so no plan that starts a clone can show its promotion.
// The decision is therefore made once more, as if each instance that starts had a score, and each built-in database served.
func (p *Preview) afterPromotion(plan *apitypes.Plan) []string {
	to, now := p.To, p.Now
	placed, scored := lookup.ByResource(plan.Placement), to
	for _, a := range plan.Actions {
		name := state.BaseName(a.Resource)
		if a.Task != policy.TaskStart || !lookup.AllUnpromoted(placed[name]) {
			continue
		}
		reports := []state.SetAttribute{{Node: a.Node, Name: "master-" + name, Value: "1"}}
		if r := state.FindResource(to.Config.Policy, name); r != nil && state.IsBuiltInDatabase(r) {
			reports = append(reports, state.SetAttribute{Node: a.Node, Name: name + "-serves", Value: "yes"})
		}
		for _, report := range reports {
			scored = lookup.Supposing(scored, state.Command{SetAttribute: &report}, now)
		}
	}
	if scored == to {
		return nil
	}
	steps, err := p.Foresee(scored)
	if err != nil {
		return nil // the plan stands without this remark
	}
	var names []string
	for _, m := range lookup.Movements(plan.Placement, steps[len(steps)-1].Plan.Placement) {
		if len(m.From) == 0 {
			names = append(names, m.Resource)
		}
	}
	return names
}
