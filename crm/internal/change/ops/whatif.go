package ops

import (
	"fmt"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/change/guard"
	"github.com/holdfast-ha/holdfast/crm/internal/change/inquiry"
	"github.com/holdfast-ha/holdfast/crm/internal/change/preview"
	"github.com/holdfast-ha/holdfast/crm/internal/change/rules"
	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
)

// whatIf is the plan for a candidate's imagined events, after its change if it has one. It does not promise a
// failover to a node which says that it lacks something for the resource.
func (r *Request) whatIf(c *candidate, from *state.State, ch Change) (*apitypes.Plan, error) {
	w, to := r.world(), from
	for _, cmd := range ch.Commands {
		var err error
		if to, err = lookup.Imagine(to, cmd, w.Now); err != nil {
			return nil, err
		}
	}
	imagined, err := preview.Suppose(to, w.Cluster, c.If, w.Now)
	if err != nil {
		return nil, err
	}
	before, err := w.Decide(from)
	if err != nil {
		return nil, err
	}
	w.Cluster.Quorum = imagined.Quorum
	p, err := w.Compare(from, before, imagined.State)
	if err != nil {
		return nil, err
	}
	intent, answers := guard.Intent{Verb: guard.WhatIf, Unasked: c.Unasked}, &inquiry.Answers{}
	if !c.Unasked {
		var found rules.Obstacles
		r.settle(r.Ctx, answers, func(a *inquiry.Answers) {
			found = rules.FindObstacles(&guard.Case{Intent: intent, Preview: p, Answers: a})
		})
		p = found.Detour
		for _, name := range mapkeys.Sorted(found.Against) {
			imagined.Notes = append(imagined.Notes, fmt.Sprintf("a start of %s would fail on %s", name, found.Against[name].Text(p.To)))
		}
	}
	for _, node := range imagined.Lost {
		if n := from.Nodes[node]; n != nil && n.Phase == state.PhaseMember && imagined.Quorum && to == from && decide.HasUsableDevice(from, node) {
			for _, e := range before.Exposed([]string{node}) {
				imagined.Notes = append(imagined.Notes, fmt.Sprintf("the fencing of %s may fail, and then NOTHING that runs there starts elsewhere: %s", node, e.Text))
			}
		}
	}
	if ch.Describe != nil {
		ch.Describe(p)
	}
	if len(c.If) > 0 {
		p.Plan.Imagined, p.Plan.Down = imagined.Notes, p.Down()
	}
	if !imagined.Quorum {
		p.Plan.Exposed = nil // the devices stop with all else, which is not why nothing starts
	}
	r.hear(&guard.Case{Intent: intent, Preview: p}, answers).FillPlan(p.Plan)
	return p.Plan, nil
}
