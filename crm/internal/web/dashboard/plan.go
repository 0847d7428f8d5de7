package dashboard

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/health"
	"github.com/holdfast-ha/holdfast/crm/render"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/plain"
	"github.com/holdfast-ha/holdfast/policy"
)

// maxLines of each part of a plan are shown.
const maxLines = 200

// planView is a plan for people: first what becomes of each service, then the steps.
type planView struct {
	Imagined    []string
	Down        []string // the groups, clones and resources that serve now, and not afterwards
	Outcomes    []outcome
	Findings    finding.List
	Warnings    []string // what else the plan implies
	Steps       []step
	Unlisted    int // outcomes and steps beyond maxLines
	Changes     []config.Change
	Diagnostics config.Diagnostics
	Digest      string // equal for plans with the same consequences
}

// outcome is what becomes of one resource.
type outcome struct {
	badge
	Resource string
	Text     string
}

type step struct {
	Text string
	Why  string
}

func viewPlan(p *api.Plan, now *api.Status) *planView {
	v := &planView{Imagined: p.Imagined, Outcomes: outcomesOf(p, now.Blocked), Findings: p.Findings, Changes: p.Changes, Diagnostics: p.Diagnostics[:len(p.Diagnostics)-p.Older]}
	for _, f := range now.Findings {
		if f.Code == health.FencingFailed { // a part of the plan may wait for it
			v.Findings = append(v.Findings, finding.Finding{Code: f.Code, Level: finding.Critical, Text: f.Text})
		}
	}
	if text := p.LaterText(); text != "" {
		v.Warnings = append(v.Warnings, text)
	}
	v.markDown(p.Down, now)
	for _, m := range p.Ends {
		v.Warnings = append(v.Warnings, "this setting is removed with "+m.Object+": "+m.Text)
	}
	for _, a := range p.Actions {
		if a.Task != policy.TaskMonitor && a.Task != policy.TaskCancel && a.Task != policy.TaskNotify {
			where := " on "
			if a.Kind == policy.FenceAction {
				where = " "
			}
			v.Steps = append(v.Steps, step{render.ActionText(a) + where + a.Node, strings.ReplaceAll(reasonsText(a.Reasons), state.Noticed, policy.TaskMonitor)})
		}
	}
	var all strings.Builder
	for _, o := range v.Outcomes {
		fmt.Fprintln(&all, o.Resource, o.Word, o.Text)
	}
	v.Digest = digest(all.String() + config.DiffText(p.Changes) + strings.Join(slices.Concat(p.Exposed, p.Unserved), " "))
	v.Unlisted = max(0, len(v.Outcomes)-maxLines) + max(0, len(v.Steps)-maxLines)
	v.Outcomes, v.Steps = v.Outcomes[:min(len(v.Outcomes), maxLines)], v.Steps[:min(len(v.Steps), maxLines)]
	return v
}

// markDown says plainly what a plan brings down, and lists that first.
func (v *planView) markDown(primitives []string, now *api.Status) {
	for _, name := range primitives {
		if path := find(now.Resources, name); path != nil && !slices.Contains(v.Down, path[0].ID) {
			v.Down = append(v.Down, path[0].ID)
			if path[len(path)-1].Unmanaged {
				v.Warnings = append(v.Warnings, path[0].ID+" is in maintenance or not managed, so the cluster does not start it elsewhere.")
			}
		}
	}
	var down, rest []outcome
	for _, o := range v.Outcomes {
		switch {
		case !slices.Contains(primitives, o.Resource):
			rest = append(rest, o)
		case o.Word == "Blocked": // that could be read as "is not stopped"
			down = append(down, outcome{badge{bad, "Down"}, o.Resource, o.Text})
		default:
			down = append(down, o)
		}
	}
	v.Outcomes = append(down, rest...)
}

// Gist is the plan in a few words.
func (v *planView) Gist() string {
	if len(v.Down) > 0 {
		return "Goes down and stays down: " + plain.Few(v.Down, 8)
	}
	var parts []string
	for _, o := range v.Outcomes {
		if o.Tone != idle {
			parts = append(parts, o.Resource+": "+strings.ToLower(o.Word))
		}
	}
	if len(parts) == 0 {
		return "No resource starts, stops or moves"
	}
	return plain.Few(parts, 3)
}

func reasonsText(reasons []policy.Reason) string {
	var texts []string
	for _, r := range reasons {
		texts = append(texts, r.Text)
	}
	return strings.Join(slices.Compact(texts), "; ")
}

// outcomesOf lists each resource once, with the worst that happens to it. What is blocked already
// is no consequence of the plan, and comes last.
func outcomesOf(p *api.Plan, already []policy.Blocked) []outcome {
	var out []outcome
	told := map[string]bool{}
	add := func(resource string, b badge, text string) {
		if name := state.BaseName(resource); !told[name] {
			told[name] = true
			out = append(out, outcome{b, name, text})
		}
	}
	var still []string
	for _, b := range p.Blocked {
		if slices.ContainsFunc(already, func(a policy.Blocked) bool { return a.Resource == b.Resource && a.Task == b.Task && b.Resource != "" }) {
			still = append(still, b.Resource)
		} else if b.Resource == "" {
			add(b.Node, badge{bad, "Blocked"}, "cannot be fenced: "+reasonsText(b.Reasons))
		} else {
			add(b.Resource, badge{bad, "Blocked"}, endsOf(p.Actions, b.Resource)+"cannot "+strings.TrimSpace(b.Task+" "+onNode(b.Node))+": "+reasonsText(b.Reasons))
		}
	}
	for _, at := range p.Placement {
		if at.Role != policy.RoleStopped && slices.ContainsFunc(p.Nodes, func(n policy.NodeView) bool { return n.Name == at.Node && n.Unclean }) {
			add(at.Resource, badge{bad, "Not recovered"}, "is lost with "+at.Node)
		}
	}
	for _, m := range p.Moves {
		if m.Stops() && !slices.Contains(p.AfterPromotion, m.Resource) {
			add(m.Resource, badge{bad, "Stops"}, "will not run on any node; currently on "+placesText(m.From))
		}
	}
	for _, name := range p.AfterPromotion {
		add(name, badge{warning, "Waits"}, "starts once an instance is promoted")
	}
	stopped := stopsOf(p.Actions)
	for _, m := range p.Moves {
		change := placesText(m.From) + " → " + placesText(m.To)
		again := slices.DeleteFunc(stopped[m.Resource], func(s policy.Placement) bool {
			return !slices.ContainsFunc(m.To, func(to policy.Placement) bool { return to.Node == s.Node })
		})
		if len(again) > 0 {
			change += "; restarts on " + placesText(again)
		}
		switch from, to := primaries(m.From), primaries(m.To); {
		case len(m.From) == 0:
			add(m.Resource, badge{good, "Starts"}, "on "+placesText(m.To))
		case from != "" && to == "":
			add(m.Resource, badge{bad, "Not promoted"}, change)
		case from != to:
			add(m.Resource, badge{warning, "New primary"}, change)
		case len(m.To) < len(m.From):
			add(m.Resource, badge{warning, "Shrinks"}, change)
		case len(m.To) > len(m.From):
			add(m.Resource, badge{good, "Grows"}, change)
		default:
			add(m.Resource, badge{busy, "Moves"}, change)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(stopped)) {
		add(name, badge{warning, "Restarts"}, "on "+placesText(stopped[name]))
	}
	for _, name := range still {
		add(name, badge{idle, "As before"}, "is already blocked, and remains blocked")
	}
	return out
}

// endsOf says what is taken from a resource before it is blocked.
func endsOf(actions []policy.Action, resource string) string {
	text := ""
	for _, a := range actions {
		if word := map[string]string{policy.TaskDemote: "demoted", policy.TaskStop: "stopped"}[a.Task]; word != "" && state.BaseName(a.Resource) == state.BaseName(resource) {
			text += "is " + word + " on " + a.Node + ", "
		}
	}
	if text != "" {
		text += "and then "
	}
	return text
}

func onNode(node string) string {
	if node == "" {
		return ""
	}
	return "on " + node
}

// stopsOf are the places at which each resource is stopped, with the role that it has there.
func stopsOf(actions []policy.Action) map[string][]policy.Placement {
	out, demoted := map[string][]policy.Placement{}, map[instance]bool{}
	for _, a := range actions { // a demotion comes before its stop
		switch at := (instance{state.BaseName(a.Resource), a.Node}); {
		case a.Kind != policy.ResourceAction:
		case a.Task == policy.TaskDemote:
			demoted[at] = true
		case a.Task == policy.TaskStop && demoted[at]:
			out[at.resource] = append(out[at.resource], policy.Placement{Node: a.Node, Role: policy.RolePromoted})
		case a.Task == policy.TaskStop:
			out[at.resource] = append(out[at.resource], policy.Placement{Node: a.Node})
		}
	}
	for _, places := range out {
		slices.SortFunc(places, func(a, b policy.Placement) int { return strings.Compare(a.Node, b.Node) })
	}
	return out
}

// primaries names the nodes with a promoted instance.
func primaries(list []policy.Placement) string {
	return placesText(slices.DeleteFunc(slices.Clone(list), func(p policy.Placement) bool { return p.Role != policy.RolePromoted }))
}

func placesText(list []policy.Placement) string {
	var names []string
	for _, p := range list {
		if p.Role == policy.RolePromoted {
			names = slices.Insert(names, 0, p.Node+" (promoted)")
		} else {
			names = append(names, p.Node)
		}
	}
	return plain.Few(names, maxPlaces)
}
