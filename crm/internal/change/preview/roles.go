package preview

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/internal/service/db"
	"github.com/holdfast-ha/holdfast/crm/internal/service/nodetest"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// The agents of a promotable clone change node attributes when an instance starts, stops or changes its role.
// A location that reads one then moves its resource, such as the address for readers, and that may displace others.
// The cluster decides this only afterwards, so a preview decides once more, and adds what follows to the plan.

// foreseeRoles adds the actions of that second decision, and of a third one for when the demoted databases serve
// again. decided is the state of the first one.
func (p *Preview) foreseeRoles(decided *state.State) {
	reports, later := p.roleReports(decided)
	if len(reports) == 0 || len(lookup.BehindFailedFencing(p.To, p.After)) > 0 {
		return
	}
	p.decideWith(decided, reports, "then-")
	if len(later) > 0 {
		reports = append(reports, later...)
		p.decideWith(decided, reports, "later-")
	}
	if p.reports != nil {
		p.reports = reports
	}
}

// decideWith adds what moves once the preview is carried out and the agents have reported. prefix begins the new actions' ids.
func (p *Preview) decideWith(decided *state.State, reports []state.Command, prefix string) {
	second, err := p.Decide(p.With(p.carriedOut(decided), reports...))
	if err != nil {
		return // the plan stands without it
	}
	moved := map[string]bool{}
	for _, m := range lookup.Movements(p.After.Plan.Placement, second.Plan.Placement) {
		if !slices.Equal(lookup.PromotedNodes(m.From), lookup.PromotedNodes(m.To)) {
			return // the supposed scores are wrong: the agents keep the role where it has gone
		}
		moved[m.Resource] = true
	}
	if len(moved) == 0 {
		return
	}
	p.Actions = append(p.Actions, p.afterRoles(second, moved, prefix)...)
	after, plan := *p.After, *p.After.Plan
	after.Plan, plan.Placement = &plan, second.Plan.Placement
	p.After, p.steps, p.reports = &after, append(p.steps, second), reports
}

// afterRoles are the actions of the second decision on some resources. They wait for the clones, and say so.
// Their ids differ from those of the first decision, which may stop and start the same resources.
func (p *Preview) afterRoles(second *decide.Decision, resources map[string]bool, prefix string) (out []policy.Action) {
	var first []string
	var cause policy.Action
	for _, a := range p.Actions {
		if lookup.ChangesRole(a.Task) && lookup.Promotable(p.To.Config.Policy, state.BaseName(a.Resource)) {
			if first = append(first, a.ID); cause.Task != policy.TaskPromote {
				cause = a
			}
		} else if lookup.ChangesRole(a.Task) && resources[state.BaseName(a.Resource)] {
			first = append(first, a.ID)
		}
	}
	name, held := state.BaseName(cause.Resource), lookup.HeldIn(second)
	deed := map[string]string{policy.TaskPromote: "promotion", policy.TaskDemote: "demotion"}[cause.Task]
	why := policy.Reason{Rule: "attributes", Object: name, Text: fmt.Sprintf("after the %s of %s on %s", cmp.Or(deed, cause.Task), name, cause.Node)}
	renamed := map[string]string{}
	for _, a := range lookup.RealActions(second.Plan) {
		if !resources[state.BaseName(a.Resource)] || held(a) {
			continue
		}
		after := slices.Clone(first)
		for _, id := range a.After {
			if renamed[id] != "" {
				after = append(after, renamed[id])
			}
		}
		renamed[a.ID] = prefix + a.ID
		if a.ID, a.After = renamed[a.ID], after; lookup.ChangesRole(a.Task) {
			a.Reasons = append([]policy.Reason{why}, a.Reasons...)
		}
		out = append(out, a)
	}
	return out
}

// roleReports are the attributes that the agents will change with the preview's actions, as far as a location reads them.
// later are those of the demoted databases that go on as replicas.
func (p *Preview) roleReports(st *state.State) (out, later []state.Command) {
	tested := nodetest.TestedAttributes(st.Config.Policy)
	if len(tested) == 0 {
		return nil, nil
	}
	ran, placed := lookup.ByResource(p.Running), lookup.ByResource(p.After.Plan.Placement)
	for _, a := range p.Actions {
		name := state.BaseName(a.Resource)
		if !lookup.ChangesRole(a.Task) || a.Kind != policy.ResourceAction || name == a.Resource || !lookup.Promotable(st.Config.Policy, name) {
			continue
		}
		was, is := lookup.PromotedNodes(ran[name]), lookup.PromotedNodes(placed[name])
		var values map[string]string
		switch r := state.FindResource(st.Config.Policy, name); {
		case a.Task == policy.TaskStart && len(is) == 0: // see afterPromotion
		case db.KeepsRecord(r):
			values = db.ReportedAfter(a.Task, r)
			if a.Task == policy.TaskDemote && slices.ContainsFunc(placed[name], func(at policy.Placement) bool { return at.Node == a.Node && at.Role == policy.RoleUnpromoted }) {
				later = append(later, setting(a.Node, db.ReportedAfter(policy.TaskStart, r), tested)...)
			}
		case len(was) == 1 && len(is) == 1 && a.Task == policy.TaskPromote:
			values = attributesOf(p.From.Nodes[was[0]], name, tested)
		case len(was) == 1 && len(is) == 1 && a.Task == policy.TaskDemote:
			values = attributesOf(p.From.Nodes[is[0]], name, tested)
		}
		out = append(out, setting(a.Node, values, tested)...)
	}
	return out, later
}

// setting are the commands that give a node those of some values that are tested.
func setting(node string, values map[string]string, tested map[string][]string) (out []state.Command) {
	for _, name := range mapkeys.Sorted(values) {
		if value := values[name]; tested[name] != nil {
			out = append(out, state.Command{SetAttribute: &state.SetAttribute{Node: node, Name: name, Value: value, Delete: value == ""}})
		}
	}
	return out
}

// attributesOf are a node's values of the tested attributes that are named after a resource. What other agents
// than the built-in ones will set is not known, so the old and the new primary are taken to swap theirs.
func attributesOf(n *state.Node, resource string, tested map[string][]string) map[string]string {
	values := map[string]string{}
	for name := range tested {
		if n != nil && (name == "master-"+resource || strings.HasPrefix(name, resource+"-") || strings.HasPrefix(name, resource+"_")) {
			values[name] = n.Attributes[name]
		}
	}
	return values
}
