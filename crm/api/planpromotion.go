package api

import (
	"time"

	"github.com/holdfast-ha/holdfast/crm/control"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// afterPromotion names the resources that a plan leaves stopped only for want of a promoted instance.
// An agent sets its promotion score after its start, so no plan that starts a clone can show its promotion.
// The decision is therefore made once more, as if each instance that starts had a score, and each built-in database served.
func (s *Server) afterPromotion(p *apitypes.Plan, to *state.State, now time.Time, quorum bool) []string {
	placed, scored := lookup.ByResource(p.Placement), to
	for _, a := range p.Actions {
		name := state.BaseName(a.Resource)
		if a.Task != policy.TaskStart || !lookup.AllUnpromoted(placed[name]) {
			continue
		}
		reports := []state.SetAttribute{{Node: a.Node, Name: "master-" + name, Value: "1"}}
		if r := state.FindResource(to.Config.Policy, name); r != nil && state.IsBuiltInDatabase(r) {
			reports = append(reports, state.SetAttribute{Node: a.Node, Name: name + "-serves", Value: "yes"})
		}
		for _, report := range reports {
			scored = lookup.Supposing(scored, state.Command{SetAttribute: &report}, now)
		}
	}
	if scored == to {
		return nil
	}
	c := s.backend.Cluster()
	steps, err := control.Foresee(scored, now, c.Leader, quorum, c.NeededNodes()...)
	if err != nil {
		return nil // the plan stands without this remark
	}
	var names []string
	for _, m := range lookup.Movements(p.Placement, steps[len(steps)-1].Plan.Placement) {
		if len(m.From) == 0 {
			names = append(names, m.Resource)
		}
	}
	return names
}
