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
	Lacking  string // why the viewer may not carry it out
	Outdated bool   // the viewer has confirmed another plan
	Repeated bool   // the confirmation was carried out before
	Back     string
	Nonce    string // names the confirmation; see newNonce
}

func newProposal(a action, nonce string) *proposal {
	return &proposal{action: a, Title: a.title(), Command: a.command(), Back: a.back(), Nonce: nonce}
}

// plan fills in what the action would do now.
func (d *Dashboard) plan(r *http.Request, p *proposal, now *frame) error {
	if !now.Status.Cluster.Quorum {
		return &api.Error{Kind: api.NoQuorum, Message: now.Status.Node + " has no quorum, so nothing can be changed here"}
	}
	change, err := p.run(r.Context(), d.client, true)
	if err != nil {
		return err
	}
	p.Lacking = d.lacking(r.Context(), p.action)
	p.Says, p.Notes = change.Text, slices.Concat(p.heldBack(now.Status), p.sideEffects(now.Status), notesOf(change))
	if change.Plan == nil { // the API has found that nothing changes
		change.Plan = &api.Plan{}
	}
	if p.changesText() && len(change.Plan.Changes) == 0 {
		p.Notes = append(p.Notes, "No resource, constraint or option differs from the version in force.")
	}
	p.Plan = viewPlan(change.Plan, now.Status)
	p.Plan.Warnings = append(p.Plan.Warnings, d.cutsOff(r, change.Plan)...)
	return nil
}

func notesOf(c *api.Change) []string {
	notes := slices.Clone(c.Notes)
	for _, m := range c.StillStopped {
		notes = append(notes, m.Text+", and stays so until it is started itself")
	}
	return notes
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
	if p.Do == "apply" && e.Kind != api.Privilege && e.Kind != api.Gone {
		return p.editorAfter(err).page(e.HTTPStatus())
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
	p := newProposal(a, newNonce(now.Status.Index))
	return p.page(d.plan(r, p, now)), nil
}
