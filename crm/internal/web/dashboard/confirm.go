package dashboard

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/change/rules"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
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
	errOutdated  = errors.New("the plan has changed since it was confirmed")
	errUnchanged = errors.New("no change was needed")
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
			first.Text = "the configuration has a new version"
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
		p.Refused = "the cluster did not respond in time"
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

// cutsOff warns of a plan that takes away the connection by which the viewer has come.
func (d *Dashboard) cutsOff(r *http.Request, p *api.Plan) []string {
	local, _ := r.Context().Value(http.LocalAddrContextKey).(*net.TCPAddr)
	if local == nil { // the control socket
		return nil
	}
	if clusterChange(p, "remote-access").New == "false" {
		return []string{"This turns remote access off, and disconnects this page. To turn it on again you need a shell on a node."}
	}
	address := local.AddrPort().Addr().Unmap()
	const then = ", the address that this page uses. The page then reconnects to a node's own address, if this browser trusts that node's certificate."
	if names := clusterChange(p, "remote-names"); lists(names.Old, address) && !lists(names.New, address) {
		return []string{"This removes the remote-names entry " + address.String() + then}
	}
	holders := d.server.Feed().Holders(address)
	if slices.ContainsFunc(p.Actions, func(a policy.Action) bool {
		return a.Task == policy.TaskStop && slices.Contains(holders, state.BaseName(a.Resource))
	}) {
		return []string{"This stops or moves " + address.String() + then}
	}
	return nil
}

// clusterChange is what a plan does to one argument of the cluster block.
func clusterChange(p *api.Plan, name string) config.ArgumentChange {
	for _, c := range p.Changes {
		for _, a := range c.Arguments {
			if c.Kind == "cluster" && a.Name == name {
				a.Old, a.New = strings.Trim(a.Old, `"`), strings.Trim(a.New, `"`)
				return a
			}
		}
	}
	return config.ArgumentChange{}
}

func lists(names string, address netip.Addr) bool {
	return slices.Contains(strings.Split(names, ", "), address.String())
}
