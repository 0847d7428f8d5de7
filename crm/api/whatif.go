package api

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/control"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// whatIf is the plan that leads from one state to another and to a candidate's imagined events. It
// does not promise a failover to a node that says that it lacks something for the resource.
func (s *Server) whatIf(ctx context.Context, c *apitypes.Candidate, from, to *state.State, now time.Time) (*apitypes.Plan, error) {
	imagined, err := suppose(to, s.backend.Cluster(), c.If, now)
	if err != nil {
		return nil, err
	}
	plan, err := s.compare(from, imagined.state, now, imagined.quorum)
	if err != nil || len(c.If) == 0 {
		s.countResets(ctx, plan)
		return plan, err
	}
	present, err := s.backend.Decision(now)
	if err != nil {
		return nil, apitypes.Errorf(apitypes.Internal, "no decision on the present state: %v", err)
	}
	if !c.Unasked {
		against, silent, err := s.avoidObstacles(ctx, imagined.state, present.Plan.Current, plan.Placement, plan.Actions, now, func(banned *state.State) (_ []policy.Placement, err error) {
			if plan, err = s.compare(from, banned, now, imagined.quorum); err != nil {
				return nil, err
			}
			return plan.Placement, nil
		})
		if err != nil {
			return nil, err
		}
		tellObstacles(plan)
		plan.Doubts = append(plan.Doubts, silent...)
		for _, name := range mapkeys.Sorted(against) {
			imagined.note("a start of %s would fail on %s", name, discreet(imagined.state, against[name].lines()))
		}
	}
	if !c.Unasked {
		s.countResets(ctx, plan)
	}
	for _, node := range imagined.lost {
		if n := from.Nodes[node]; n != nil && n.Phase == state.PhaseMember && imagined.quorum && to.Config.Version == from.Config.Version && control.HasUsableDevice(from, node) {
			for _, e := range present.Exposed([]string{node}) {
				imagined.note("the fencing of %s may fail, and then NOTHING that runs there starts elsewhere: %s", node, e.Text)
			}
		}
	}
	plan.Imagined, plan.Down = imagined.notes, downAfter(plan, from, present.Plan.Current)
	if !imagined.quorum {
		plan.Exposed = nil // the devices stop with all else, which is not why nothing starts
	}
	return plan, nil
}

// tellObstacles rewords the reasons that name an imagined ban, which nobody would find in the configuration.
func tellObstacles(p *apitypes.Plan) {
	reword := func(reasons []policy.Reason) []policy.Reason {
		reasons = slices.Clone(reasons)
		for i, r := range reasons {
			if strings.HasPrefix(r.Object, obstacleBan) {
				reasons[i] = policy.Reason{Rule: "obstacle", Text: "a node that may run it lacks something for it"}
			}
		}
		return slices.Compact(reasons)
	}
	for i := range p.Actions {
		p.Actions[i].Reasons = reword(p.Actions[i].Reasons)
	}
	for i := range p.Blocked {
		p.Blocked[i].Reasons = reword(p.Blocked[i].Reasons)
	}
}

// downAfter names the primitives that serve in a state and not after a plan. The plan's placement
// still has what is left on a node that can not be fenced, and what is blocked. Fence devices serve nobody.
func downAfter(p *apitypes.Plan, from *state.State, before []policy.Placement) []string {
	after := lookup.ByResource(slices.DeleteFunc(slices.Clone(p.Placement), func(at policy.Placement) bool {
		return slices.ContainsFunc(p.Nodes, func(n policy.NodeView) bool { return n.Name == at.Node && n.Unclean }) ||
			slices.ContainsFunc(p.Blocked, func(b policy.Blocked) bool {
				return b.Resource == at.Resource && b.Node == at.Node && (b.Task == policy.TaskStart || b.Task == policy.TaskPromote)
			})
	}))
	serving := slices.DeleteFunc(slices.Clone(before), func(at policy.Placement) bool {
		n := from.Nodes[at.Node]
		return at.Failed || n != nil && n.Phase != state.PhaseMember
	})
	promoted := func(at policy.Placement) bool { return at.Role == policy.RolePromoted }
	var down []string
	for name, was := range lookup.ByResource(serving) {
		if then := after[cmp.Or(p.Renamed[name], name)]; len(then) > 0 && (!slices.ContainsFunc(was, promoted) || slices.ContainsFunc(then, promoted)) {
			continue
		}
		if r := state.FindResource(from.Config.Policy, name); r != nil && r.Class != "stonith" && !slices.Contains(p.AfterPromotion, name) {
			down = append(down, name)
		}
	}
	slices.Sort(down)
	return down
}
