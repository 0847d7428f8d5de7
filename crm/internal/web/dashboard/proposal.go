package dashboard

import (
	"fmt"
	"net/http"
	"slices"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
)

// proposal is the page that shows an action's plan, and asks.
type proposal struct {
	action
	Title    string
	Command  string
	Plan     *planView // nil if the action is refused
	Says     string    // what the API says that it would do
	Notes    []string
	Findings finding.List // of a change that was made or refused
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
	if change.Plan == nil { // the API has found that nothing changes
		change.Plan = &api.Plan{Findings: change.Findings}
	}
	p.Says, p.Notes = change.Text, append(p.aboutAction(now.Status), notesOf(change)...)
	if p.changesText() && len(change.Plan.Changes) == 0 {
		p.Notes = append(p.Notes, "No resource, constraint or option differs from the active version.")
	}
	p.Plan = viewPlan(change.Plan, now.Status)
	p.Plan.Warnings = append(p.Plan.Warnings, d.cutsOff(r, change.Plan)...)
	return nil
}

// aboutAction says what an action implies that no plan shows.
func (p *proposal) aboutAction(st *api.Status) []string {
	switch p.Do {
	case "cluster-maintenance":
		return []string{"Until the maintenance ends, no resource is monitored or recovered, and a lost node is not fenced."}
	case "node-maintenance":
		return []string{"Until the maintenance ends, resources on " + p.Node + " are not monitored, and not restarted if they fail."}
	case "maintenance":
		return []string{"Until the maintenance ends, " + p.Resource + " is not monitored, and not recovered if it or its node fails."}
	case "cluster-ready", "node-ready", "ready", "manage":
		if p.Do != "cluster-ready" || p.Lacking != "" { // otherwise the nodes were asked for this plan
			return []string{"This plan ignores resources that were started or stopped manually. The nodes are probed after you confirm, and a resource found on one node stays there."}
		}
	case "rollback":
		if to, err := version(p.Version); err == nil && st.Config.Version-to > 1 {
			return []string{fmt.Sprintf("This reverts configuration versions %d through %d.", to+1, st.Config.Version)}
		}
	}
	return nil
}

// notesOf is what an answer says beside its findings. Its notes repeat some of those for older clients.
func notesOf(c *api.Change) []string {
	repeated := c.Findings.Texts()
	notes := slices.DeleteFunc(slices.Clone(c.Notes), func(note string) bool { return slices.Contains(repeated, note) })
	for _, m := range c.StillStopped {
		notes = append(notes, m.Text+", and remains stopped until it is started explicitly")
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
	if p.Plan, p.Findings, out.Status = nil, e.Findings, e.HTTPStatus(); len(e.Findings) == 0 {
		p.Refused = e.Message
	}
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
