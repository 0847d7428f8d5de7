package dashboard

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/internal/program"
)

// action is a change that a viewer has in mind. Its fields are those of the form.
type action struct {
	Do       string
	Node     string
	Resource string

	Document string // apply: its name
	Text     string // apply
	Comment  string // apply
	Base     string // apply: the version that was edited
	Opened   string // apply: the document that the editor began with; "" for a new one
	Version  string // rollback
}

// verb is one kind of action. In title and words, NODE and RESOURCE stand for the names.
type verb struct {
	label string // of the button
	title string
	words string // of the command that does the same
	route string // the verb in the API
}

var verbs = map[string]verb{
	"node-standby":        {"Standby", "Put NODE into standby", "node standby NODE", "standby"},
	"node-online":         {"End standby", "Take NODE out of standby", "node online NODE", "online"},
	"node-maintenance":    {"Maintenance", "Put NODE into maintenance", "node maintenance NODE", "maintenance"},
	"node-ready":          {"End maintenance", "Take NODE out of maintenance", "node ready NODE", "ready"},
	"cluster-maintenance": {"Cluster maintenance", "Put the cluster into maintenance", "maintenance on", ""},
	"cluster-ready":       {"End maintenance", "Take the cluster out of maintenance", "maintenance off", ""},
	"start":               {"Start", "Start RESOURCE", "resource start RESOURCE", "start"},
	"stop":                {"Stop", "Stop RESOURCE", "resource stop RESOURCE", "stop"},
	"restart":             {"Restart", "Restart RESOURCE", "resource restart RESOURCE", "restart"},
	"move":                {"Move", "Move RESOURCE to NODE", "resource move RESOURCE NODE", "move"},
	"maintenance":         {"Maintenance", "Put RESOURCE into maintenance", "resource maintenance RESOURCE", "maintenance"},
	"ready":               {"End maintenance", "Take RESOURCE out of maintenance", "resource maintenance RESOURCE off", "maintenance"},
	"manage":              {"Manage", "Manage RESOURCE again", "resource manage RESOURCE", "manage"},
	"clear":               {"Remove", "Remove the moves and bans of RESOURCE", "resource clear RESOURCE", "clear"},
	"cleanup":             {"Clean up", "Clear the failures of RESOURCE", "resource cleanup RESOURCE", "cleanup"},
	"apply":               {label: "Apply"},
	"rollback":            {label: "Roll back"},
}

func readAction(r *http.Request) (action, error) {
	a := action{
		Do: r.FormValue("do"), Node: r.FormValue("node"), Resource: r.FormValue("resource"), Version: r.FormValue("version"),
		Document: strings.TrimSpace(r.PostFormValue("document")), Text: r.PostFormValue("text"), Comment: r.PostFormValue("comment"),
		Base: r.PostFormValue("base"), Opened: r.PostFormValue("opened"),
	}
	v, known := verbs[a.Do]
	switch {
	case !known:
		return a, badRequest("there is no action %q", a.Do)
	case strings.Contains(v.words, "NODE") && a.Node == "":
		return a, badRequest("the action %s needs a node", a.Do)
	case strings.Contains(v.words, "RESOURCE") && a.Resource == "" && a.Do != "cleanup":
		return a, badRequest("the action %s needs a resource", a.Do)
	case a.Do == "apply" && a.Document == "":
		return a, badRequest("the document needs a name, such as web.hcl")
	}
	return a, nil
}

func badRequest(format string, args ...any) error {
	return &api.Error{Kind: api.BadRequest, Message: fmt.Sprintf(format, args...)}
}

// button is a link that looks like one. That of an action leads to its plan.
type button struct {
	Label string
	Title string
	Link  string
	Plain bool // the viewer may only see the plan, so it looks like any link

	action action
}

func (a action) button() button {
	return button{Label: verbs[a.Do].label + "…", Title: a.title(), Link: link("plan", "do", a.Do, "resource", a.Resource, "node", a.Node, "version", a.Version), action: a}
}

// nodeIsOptional says whether a node narrows the action down.
func (a action) nodeIsOptional() bool { return a.Do == "cleanup" || a.Do == "clear" }

func (a action) title() string {
	switch {
	case a.Do == "apply":
		return "Apply " + a.Document
	case a.Do == "rollback":
		return "Roll back to version " + a.Version
	}
	resource := cmp.Or(a.Resource, "all resources")
	text := strings.NewReplacer("NODE", a.Node, "RESOURCE", resource).Replace(verbs[a.Do].title)
	if a.nodeIsOptional() && a.Node != "" {
		text += " on " + a.Node
	}
	return text
}

// command is the line that does the same in a shell.
func (a action) command() string {
	words := []string{"crm"}
	for word := range strings.FieldsSeq(verbs[a.Do].words) {
		if name, is := map[string]string{"NODE": a.Node, "RESOURCE": a.Resource}[word]; is {
			word = name
		}
		words = append(words, word)
	}
	switch {
	case a.Do == "apply":
		words = append(words, "apply", a.Document)
	case a.Do == "rollback":
		words = append(words, "rollback", a.Version)
	case a.nodeIsOptional() && a.Node != "":
		words = append(words, "--node", a.Node)
	}
	if a.Do == "apply" && a.Comment != "" {
		words = append(words, "--comment", a.Comment)
	}
	return program.Line(slices.DeleteFunc(words, func(w string) bool { return w == "" }))
}

func (a action) changesText() bool { return a.Do == "apply" || a.Do == "rollback" }

// run carries an action out, or with dry makes its plan.
func (a action) run(ctx context.Context, c *api.Client, dry bool) (*api.Change, error) {
	route := verbs[a.Do].route
	switch {
	case a.changesText():
		return a.commit(ctx, c, dry)
	case strings.HasPrefix(a.Do, "cluster-"):
		return c.Maintenance(ctx, api.MaintenanceRequest{Off: a.Do == "cluster-ready"}, dry)
	case strings.HasPrefix(a.Do, "node-"):
		return c.Node(ctx, a.Node, route, api.NodeRequest{}, dry)
	case a.Resource == "":
		return c.Resource(ctx, "-", route, api.ResourceRequest{Node: a.Node}, dry)
	}
	return c.Resource(ctx, a.Resource, route, api.ResourceRequest{Node: a.Node, Off: a.Do == "ready"}, dry)
}

func (a action) commit(ctx context.Context, c *api.Client, dry bool) (*api.Change, error) {
	candidate, err := a.candidate(ctx, c)
	if err != nil {
		return nil, err
	}
	if !dry {
		return c.Commit(ctx, candidate)
	}
	plan, err := c.Plan(ctx, candidate)
	if err != nil {
		return nil, err
	}
	if refusals := plan.Findings.Refusals(); len(refusals) > 0 { // the commit would meet them
		return nil, apitypes.Refuse(api.Unsafe, refusals...)
	}
	return &api.Change{Plan: plan, DryRun: true}, nil
}

func version(text string) (int64, error) {
	n, err := strconv.ParseInt(text, 10, 64)
	if err != nil {
		return 0, badRequest("%q is not a version number", text)
	}
	return n, nil
}

// lacking is what the API would answer a viewer who may not carry an action out, and else "".
func (d *Dashboard) lacking(ctx context.Context, a action) string {
	var err error
	if a.changesText() {
		var candidate api.Candidate
		if candidate, err = a.candidate(ctx, d.client); err == nil {
			_, err = d.permits.Commit(ctx, candidate)
		}
	} else {
		_, err = a.run(ctx, d.permits, false)
	}
	if err == nil || apiError(err).Kind != api.Privilege {
		return ""
	}
	return apiError(err).Message
}

// offers are the actions on the page of a node or a resource.
type offers struct {
	Actions []button // that the viewer may carry out
	Plans   []button // of which the viewer may only see the plan
}

func (d *Dashboard) offer(ctx context.Context, actions []action) offers {
	var o offers
	for _, a := range actions {
		if d.lacking(ctx, a) == "" {
			o.Actions = append(o.Actions, a.button())
		} else {
			o.Plans = append(o.Plans, a.button())
		}
	}
	return o
}

// restrict makes links of the buttons whose actions the viewer may not carry out.
func (d *Dashboard) restrict(ctx context.Context, notices []notice, settings []setting) {
	judge := func(b *button) { b.Plain = b.action.Do != "" && d.lacking(ctx, b.action) != "" }
	for _, n := range notices {
		for i := range n.Remedies {
			judge(&n.Remedies[i])
		}
	}
	for _, s := range settings {
		if s.Button != nil {
			judge(s.Button)
		}
	}
}

// setting is what an operator has asked for, with the button that takes it back.
type setting struct {
	api.ManualRule
	Button *button // nil if only the command in Undo does it
}

func settingsOf(rules []api.ManualRule) []setting {
	var out []setting
	for _, m := range rules {
		s := setting{ManualRule: m}
		for _, a := range undoing(m) {
			if a.command() == m.Undo {
				s.Button = new(a.button())
			}
		}
		out = append(out, s)
	}
	return out
}

func undoing(m api.ManualRule) []action {
	return []action{
		{Do: "cluster-ready"},
		{Do: "node-online", Node: m.Object},
		{Do: "node-ready", Node: m.Object},
		{Do: "start", Resource: m.Object},
		{Do: "ready", Resource: m.Object},
		{Do: "manage", Resource: m.Object},
		{Do: "clear", Resource: m.Object},
		{Do: "clear", Resource: m.Object, Node: m.Node},
	}
}
