package dashboard

import (
	"net/http"
	"slices"

	"github.com/holdfast-ha/holdfast/crm/api"
)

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
	if !now.Status.Cluster.Quorum {
		return p, &api.Error{Kind: api.NoQuorum, Message: now.Status.Node + " has no quorum, so nothing can be changed here"}
	}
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
	e := apiError(err)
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
