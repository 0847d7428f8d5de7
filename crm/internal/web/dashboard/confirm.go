package dashboard

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/change/rules"
)

// A browser sends a form again when its connection breaks, which happens whenever an action moves
// the address of the page. So does the script, and so does a reload.
//
// Invariant: a confirmation changes the cluster at most once, and each copy of it gets that result.

// newNonce names one confirmation. It begins with an index from before its first use.
func newNonce(index uint64) string { return strconv.FormatUint(index, 10) + "-" + rand.Text() }

func (a action) confirmation(nonce string) (api.Confirmation, error) {
	number, random, _ := strings.Cut(nonce, "-")
	index, err := strconv.ParseUint(number, 10, 64)
	if err != nil || random == "" {
		return api.Confirmation{}, badRequest("this form is incomplete, so nothing was done: open the plan again")
	}
	return api.Confirmation{Key: nonce, Index: index, Request: fmt.Sprintf("%q", a)}, nil
}

// These make Confirm look once more for another copy of the confirmation, which may be their cause.
var (
	errOutdated  = errors.New("the plan is not the one that was confirmed")
	errUnchanged = errors.New("it was so already")
)

// doPage carries an action out. Invariant: the viewer has seen the plan that it has now.
func (d *Dashboard) doPage(r *http.Request, now *frame) (*page, error) {
	a, err := readAction(r)
	if err != nil {
		return nil, err
	}
	p := newProposal(a, r.PostFormValue("nonce")) // a new plan keeps it: an earlier copy may still be on its way
	confirmed, err := a.confirmation(p.Nonce)
	if err != nil {
		return nil, err
	}
	var change *api.Change
	first, err := d.server.Confirm(r.Context(), confirmed, a.Do != "restart", func(ctx context.Context) (err error) {
		change, err = d.carryOut(r.WithContext(ctx), p, now)
		return err
	})
	switch {
	case first != nil:
		p.Repeated, first.Changed = true, true
		if a.changesText() { // the log keeps no sentence with the number
			first.Text = "the configuration has got a new version"
		} else if again, err := a.run(r.Context(), d.client, true); err == nil { // nor the findings
			first.Findings = again.Findings.Of(rules.NoEffect.Code)
		}
		return d.donePage(r, p, first, now), nil
	case err == nil, errors.Is(err, errUnchanged):
		return d.donePage(r, p, change, now), nil
	case errors.Is(err, errOutdated):
		p.Outdated = true
		return &page{Title: p.Title, Template: "proposal", Data: p, Status: http.StatusConflict}, nil
	case slices.Contains(undecided, apiError(err).Kind):
		return undecidedPage(p, r.PostFormValue("plan"), err), nil
	}
	return p.page(err), nil
}

func (d *Dashboard) carryOut(r *http.Request, p *proposal, now *frame) (*api.Change, error) {
	if err := d.plan(r, p, now); err != nil {
		return nil, err
	}
	if p.Plan.Digest != r.PostFormValue("plan") {
		return nil, errOutdated
	}
	change, err := p.run(r.Context(), d.client, false)
	if err == nil && !change.Changed {
		err = errUnchanged
	}
	return change, err
}

// undecided are the errors after which this copy of a confirmation, or another one, may have taken
// effect. Their pages have a status of 500 or more, on which the script asks again.
var undecided = []api.Kind{api.NoQuorum, api.Unknown, api.Timeout, api.Unavailable, api.Internal}

// undecidedPage offers to send the same confirmation again.
func undecidedPage(p *proposal, digest string, err error) *page {
	e := apiError(err)
	p.Plan, p.Refused = &planView{Digest: digest}, e.Message
	if e.Kind == api.Unknown || e.Kind == api.Timeout {
		p.Refused = "the cluster has not answered in time"
	}
	return &page{Title: p.Title, Template: "undecided", Data: p, Status: e.HTTPStatus()}
}

func (d *Dashboard) donePage(r *http.Request, p *proposal, change *api.Change, now *frame) *page {
	p.Says, p.Notes, p.Findings = change.Text, notesOf(change), change.Findings
	f := followed{change: *change, held: change.Findings.Has(rules.NoEffect.Code), concerned: map[string]bool{}}
	if path := find(now.Status.Resources, p.Resource); path != nil {
		collect(path[len(path)-1], f.concerned)
	}
	if p.Do == "move" {
		f.target = p.Node
	}
	return &page{Title: p.Title, Template: "done", Data: struct {
		*proposal
		Changed  bool
		Progress *progress
	}{p, change.Changed, d.progress(r, f)}}
}
