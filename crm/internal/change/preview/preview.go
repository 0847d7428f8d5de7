package preview

import (
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/health"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// World is what a decision needs beside the state.
type World struct {
	Cluster apitypes.Cluster
	Now     time.Time
}

// Decide is the controller's decision on a state.
func (w World) Decide(st *state.State) (*decide.Decision, error) {
	d, err := decide.DecideNeeding(st, w.Now, w.Cluster.Leader, w.Cluster.Quorum, w.Cluster.NeededNodes()...)
	if err != nil {
		return nil, apitypes.Errorf(apitypes.Internal, "no decision: %v", err)
	}
	return d, nil
}

// Placement is where the controller would put all resources of a state. It is empty if there is no decision.
func (w World) Placement(st *state.State) []policy.Placement {
	if d, err := w.Decide(st); err == nil {
		return d.Plan.Placement
	}
	return nil
}

// Foresee is Decide, followed by the decisions that come when removed resources have stopped.
func (w World) Foresee(st *state.State) ([]*decide.Decision, error) {
	return decide.Foresee(st, w.Now, w.Cluster.Leader, w.Cluster.Quorum, w.Cluster.NeededNodes()...)
}

// With is the state after some commands. Those that the state refuses are left out.
func (w World) With(st *state.State, commands ...state.Command) *state.State {
	for _, cmd := range commands {
		st = lookup.Supposing(st, cmd, w.Now)
	}
	return st
}

// imaginedBan begins the id of a ban that only a preview has.
const imaginedBan = "imagined-obstacle-"

// Ban is the command by which a preview keeps a resource off a node.
func Ban(resource, node string) state.Command {
	return state.Command{AddRule: &state.ManualRule{ID: imaginedBan + resource + "-" + node, Resource: resource, Node: node, Score: "-INFINITY"}}
}

// Preview is what the cluster decides without and with a change.
type Preview struct {
	World
	From, To *state.State

	Before *decide.Decision // on From
	First  *decide.Decision // on To
	After  *decide.Decision // on To, once the removed resources have stopped

	Running []policy.Placement // what runs before the change
	Actions []policy.Action    // that the change adds
	Moves   []lookup.Movement

	// Reported is the preview once the clones that start have set their node attributes, if more moves then.
	Reported *Preview

	// Plan is for people. What waits for a failed fencing is among its blocked actions, and not among its moves.
	Plan *apitypes.Plan
}

// Compare previews the change from one state to another. before is the decision on from.
func (w World) Compare(from *state.State, before *decide.Decision, to *state.State) (*Preview, error) {
	p, err := w.compare(from, before, to)
	if err == nil {
		p.foreseeReports()
	}
	return p, err
}

// Instead previews another change of the same state.
func (p *Preview) Instead(to *state.State) (*Preview, error) { return p.Compare(p.From, p.Before, to) }

func (w World) compare(from *state.State, before *decide.Decision, to *state.State) (*Preview, error) {
	steps, err := w.Foresee(to)
	if err == nil {
		if next := withoutEndedReports(to, before.Plan.Placement, steps[len(steps)-1].Plan.Placement, w.Now); next != to {
			steps, err = w.Foresee(next)
		}
	}
	if err != nil {
		return nil, apitypes.Errorf(apitypes.Invalid, "no decision on the changed state: %v", err)
	}
	p := &Preview{World: w, From: from, To: to, Before: before, First: steps[0], After: steps[len(steps)-1], Running: before.Plan.Current}
	p.Actions, p.Moves = newActions(before, steps, to.Removed), lookup.Movements(before.Plan.Placement, p.After.Plan.Placement)
	notFromFiles(to, p.Actions)
	p.Plan = p.plan()
	return p, nil
}

func (p *Preview) plan() *apitypes.Plan {
	plan := &apitypes.Plan{
		Index: p.From.Index, Base: p.From.Config.Version, Nodes: p.After.Plan.Nodes, Placement: p.After.Plan.Placement,
		Actions: slices.Clone(p.Actions), Moves: slices.Clone(p.Moves), Blocked: lookup.Blocked(p.After),
	}
	awaitFencing(plan, lookup.BehindFailedFencing(p.To, p.After))
	tellObstacles(plan)
	plan.AfterPromotion, plan.Renamed = p.afterPromotion(plan), renames(plan, p.From.Config.Policy, p.To.Config.Policy)
	nodes := mapkeys.Sorted(p.To.Nodes)
	already := p.Before.ExposedAfter(nodes)
	exposed := slices.Compact(slices.Sorted(slices.Values(append(p.After.ExposedAfter(nodes), health.LeftUnarmed(p.From, p.To, p.Now)...))))
	plan.Exposed = slices.DeleteFunc(exposed, func(n string) bool { return slices.Contains(already, n) })
	return plan
}

// Down names the primitives that serve before the change, and run or are promoted nowhere after it.
func (p *Preview) Down() []string { return downAfter(p.Plan, p.From, p.Running) }

// Home is the one node on which the controller would put a resource or its promoted role, or "".
func (w World) Home(st *state.State, resource string) string {
	if at := lookup.Homes(st, w.Placement(st), resource); len(at) == 1 {
		return at[0]
	}
	return ""
}
