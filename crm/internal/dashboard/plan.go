package dashboard

import (
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/render"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// maxLines of each part of a plan are shown.
const maxLines = 200

// planView is a plan for people: first what becomes of each service, then the steps.
type planView struct {
	Imagined    []string
	Outcomes    []outcome
	Warnings    []string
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
	v := &planView{Imagined: p.Imagined, Outcomes: outcomesOf(p, now.Blocked), Warnings: slices.Clone(p.Doubts), Changes: p.Changes, Diagnostics: p.Diagnostics[:len(p.Diagnostics)-p.Older]}
	if len(p.Exposed) > 0 && !p.Diagnostics.FencingOff() {
		v.Warnings = append(v.Warnings, "nobody could fence "+few(p.Exposed, 10)+" any more: what runs there would not start elsewhere after the loss of its node")
	}
	for _, m := range p.Ends {
		v.Warnings = append(v.Warnings, "this ends with "+m.Object+": "+m.Text)
	}
	for _, a := range p.Actions {
		if a.Task != policy.TaskMonitor && a.Task != policy.TaskCancel && a.Task != policy.TaskNotify {
			where := " on "
			if a.Kind == policy.FenceAction {
				where = " "
			}
			v.Steps = append(v.Steps, step{render.ActionText(a) + where + a.Node, reasonsText(a.Reasons)})
		}
	}
	var all strings.Builder
	for _, o := range v.Outcomes {
		fmt.Fprintln(&all, o.Resource, o.Word, o.Text)
	}
	v.Digest = digest(all.String() + config.DiffText(p.Changes) + strings.Join(p.Exposed, " "))
	v.Unlisted = max(0, len(v.Outcomes)-maxLines) + max(0, len(v.Steps)-maxLines)
	v.Outcomes, v.Steps = v.Outcomes[:min(len(v.Outcomes), maxLines)], v.Steps[:min(len(v.Steps), maxLines)]
	return v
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
			add(b.Node, badge{bad, "Blocked"}, "can not be fenced: "+reasonsText(b.Reasons))
		} else {
			add(b.Resource, badge{bad, "Blocked"}, "can not "+b.Task+": "+reasonsText(b.Reasons))
		}
	}
	for _, at := range p.Placement {
		if at.Role != policy.RoleStopped && slices.ContainsFunc(p.Nodes, func(n policy.NodeView) bool { return n.Name == at.Node && n.Unclean }) {
			add(at.Resource, badge{bad, "Not recovered"}, "is lost with "+at.Node)
		}
	}
	for _, m := range p.Moves {
		if m.Stops() && !slices.Contains(p.AfterPromotion, m.Resource) {
			add(m.Resource, badge{bad, "Stops"}, "runs nowhere afterwards; now on "+placesText(m.From))
		}
	}
	for _, name := range p.AfterPromotion {
		add(name, badge{warning, "Waits"}, "starts once an instance is promoted")
	}
	for _, m := range p.Moves {
		switch change := placesText(m.From) + " → " + placesText(m.To); {
		case len(m.From) == 0:
			add(m.Resource, badge{good, "Starts"}, "on "+placesText(m.To))
		case len(m.To) < len(m.From):
			add(m.Resource, badge{warning, "Shrinks"}, change)
		case len(m.To) > len(m.From):
			add(m.Resource, badge{good, "Grows"}, change)
		default:
			add(m.Resource, badge{busy, "Moves"}, change)
		}
	}
	for _, a := range p.Actions {
		if a.Kind == policy.ResourceAction && a.Task == policy.TaskStop {
			add(a.Resource, badge{warning, "Restarts"}, "on "+a.Node)
		}
	}
	for _, name := range still {
		add(name, badge{idle, "As before"}, "is blocked already, and stays so")
	}
	return out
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
	return few(names, maxPlaces)
}

// proposal is the page that shows an action's plan, and asks.
type proposal struct {
	action
	Title    string
	Command  string
	Plan     *planView // nil if the action is refused
	Says     string    // what the API says that it would do
	Notes    []string
	Refused  string
	Needs    api.Role // that the viewer lacks
	Outdated bool     // the viewer has confirmed another plan
	Back     string
}

func (d *Dashboard) propose(r *http.Request, a action, now *frame) (*proposal, error) {
	p := &proposal{action: a, Title: a.title(), Command: a.command(), Needs: a.needs(d.rights(r)), Back: a.back()}
	change, err := a.run(r.Context(), d.client, true)
	if err != nil {
		return p, err
	}
	p.Says, p.Notes = change.Text, slices.Concat(change.Held, change.Notes)
	if change.Plan == nil { // the API has found that nothing changes
		change.Plan = &api.Plan{}
	}
	p.Plan = viewPlan(change.Plan, now.Status)
	return p, nil
}

func (a action) back() string {
	switch {
	case a.changesText():
		return link("configuration")
	case a.Resource != "":
		return link("resource", "name", a.Resource)
	case a.Node != "":
		return link("node", "name", a.Node)
	}
	return "/"
}

// page shows a proposal, or why it is refused. A refused text goes back into its editor.
func (p *proposal) page(err error) *page {
	out := &page{Title: p.Title, Template: "proposal", Data: p}
	if err == nil {
		return out
	}
	e := &api.Error{Kind: api.Internal, Message: err.Error()}
	errors.As(err, &e)
	if p.Do == "apply" && e.Kind != api.Privilege && e.Kind != api.Unknown && e.Kind != api.Timeout {
		return editor{action: p.action, Problem: e.Message, Diagnostics: e.Diagnostics}.page(e.HTTPStatus())
	}
	p.Plan, p.Refused, out.Status = nil, e.Message, e.HTTPStatus()
	return out
}

func (d *Dashboard) planPage(r *http.Request, now *frame) (*page, error) {
	a, err := readAction(r)
	if err != nil {
		return nil, err
	}
	if r.PostFormValue("edit") != "" {
		return editor{action: a}.page(0), nil
	}
	p, err := d.propose(r, a, now)
	return p.page(err), nil
}

// doPage carries an action out. Invariant: the viewer has seen the plan that it has now.
func (d *Dashboard) doPage(r *http.Request, now *frame) (*page, error) {
	a, err := readAction(r)
	if err != nil {
		return nil, err
	}
	p, err := d.propose(r, a, now)
	if err != nil {
		return p.page(err), nil
	}
	if p.Plan.Digest != r.PostFormValue("plan") {
		p.Outdated = true
		out := p.page(nil)
		out.Status = http.StatusConflict
		return out, nil
	}
	change, err := a.run(r.Context(), d.client, false)
	if err != nil {
		return p.page(err), nil
	}
	data := struct {
		*proposal
		Changed  bool
		Progress *progress
	}{p, change.Changed, d.progress(r, change)}
	p.Says, p.Notes = change.Text, slices.Concat(change.Held, change.Notes)
	return &page{Title: p.Title, Template: "done", Data: data}, nil
}

// progress is what has become of a change so far.
type progress struct {
	badge
	Link  string // that tells it again
	Over  bool
	Lines []outcome
}

// progressLimit is how long a page waits for the end of a change. Most are over by then.
const progressLimit = 700 * time.Millisecond

func (d *Dashboard) progressPage(r *http.Request, _ *frame) (*page, error) {
	index, err := strconv.ParseUint(r.FormValue("index"), 10, 64)
	if err != nil {
		return nil, badRequest("%q is no index of a change", r.FormValue("index"))
	}
	return &page{Title: "Progress", Template: "progress-page", Data: d.progress(r, &api.Change{Index: index, Object: r.FormValue("object")})}, nil
}

func (d *Dashboard) progress(r *http.Request, c *api.Change) *progress {
	p := &progress{badge: badge{busy, "Under way"}, Link: link("progress", "index", strconv.FormatUint(c.Index, 10), "object", c.Object)}
	final, err := d.client.Wait(r.Context(), c, progressLimit, func(e *api.Event) {
		switch x := e.Ended; {
		case e.Fence != nil && e.Fence.Over:
			p.Lines = append(p.Lines, outcome{badge: verdictBadge(e.Fence.OK), Text: e.Fence.Text})
		case x != nil && (x.Task != policy.TaskMonitor || !x.OK):
			text := x.Task + " " + x.Resource + " on " + x.Node
			if !x.OK {
				text += ": " + strings.TrimSuffix(x.Result+": "+x.Reason, ": ")
			}
			p.Lines = append(p.Lines, outcome{badge: verdictBadge(x.OK), Text: text})
		}
	})
	if err != nil {
		p.Lines = append(p.Lines, outcome{badge: badge{warning, "Unknown"}, Text: err.Error()})
		return p
	}
	for _, text := range final.Waiting {
		p.Lines = append(p.Lines, outcome{badge: badge{busy, "Under way"}, Text: text})
	}
	p.Lines = append(p.Lines, outcomesOf(&api.Plan{Blocked: final.Blocked}, nil)...)
	p.Lines = p.Lines[max(0, len(p.Lines)-maxLines):]
	if b, over := map[api.Result]badge{api.Done: {good, "Done"}, api.SomeFailed: {bad, "Failed"}, api.HeldBack: {bad, "Blocked"}}[final.Result]; over {
		p.badge, p.Over = b, true
	}
	return p
}

func verdictBadge(ok bool) badge {
	if ok {
		return badge{good, "Done"}
	}
	return badge{bad, "Failed"}
}
