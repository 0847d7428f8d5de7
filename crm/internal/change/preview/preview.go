package preview

import (
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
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
	Locks   func(node string) []string // the guarded locks held on a node; nil without a store
}

// Decide is the controller's decision on a state.
func (w World) Decide(st *state.State) (*decide.Decision, error) {
	d, err := decide.DecideNeeding(st, w.Now, w.Cluster.Leader, w.Cluster.Quorum, w.Cluster.NeededNodes()...)
	if err != nil {
		return nil, apitypes.Errorf(apitypes.Internal, "the policy engine failed: %v", err)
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
	After  *decide.Decision // on To, once the removed resources have stopped; its placement has what follows a promotion

	Running []policy.Placement // what runs before the change
	Actions []policy.Action    // that the change adds
	Moves   []lookup.Movement

	// Reported is the preview once the clones that start have set their node attributes, if more moves then.
	Reported *Preview

	// Plan is for people. What waits for a failed fencing is among its blocked actions, and not among its moves.
	Plan *apitypes.Plan

	steps   []*decide.Decision // all that follow the change, in order
	reports []state.Command    // of the agents, before the last step
}

// Compare previews the change from one state to another. before is the decision on from.
func (w World) Compare(from *state.State, before *decide.Decision, to *state.State) (*Preview, error) {
	p, err := w.compare(from, before, to)
	if err == nil {
		p.foreseeReports()
	}
	return p, err
}

// Between is Compare for a caller that has no decision on from.
func (w World) Between(from, to *state.State) (*Preview, error) {
	before, err := w.Decide(from)
	if err != nil {
		return nil, err
	}
	return w.Compare(from, before, to)
}

// Instead previews another change of the same state.
func (p *Preview) Instead(to *state.State) (*Preview, error) { return p.Compare(p.From, p.Before, to) }

func (w World) compare(from *state.State, before *decide.Decision, to *state.State) (*Preview, error) {
	decided := to
	steps, err := w.Foresee(to)
	if err == nil {
		if decided = withoutEndedReports(to, before.Plan.Placement, steps[len(steps)-1].Plan.Placement, w.Now); decided != to {
			steps, err = w.Foresee(decided)
		}
	}
	if err != nil {
		return nil, apitypes.Errorf(apitypes.Invalid, "the policy engine failed on the changed state: %v", err)
	}
	p := &Preview{World: w, From: from, To: to, Before: before, First: steps[0], After: steps[len(steps)-1], Running: before.Plan.Current, steps: steps}
	p.Actions = newActions(before, steps, to.Removed)
	p.foreseeRoles(decided)
	p.Moves = lookup.Movements(before.Plan.Placement, p.After.Plan.Placement)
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
	if static.FencingUnneeded(p.To.Config.Policy) {
		plan.Exposed = nil
	}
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

// Released picks what a change takes out of maintenance: resources, on all nodes, and nodes, with all that may run
// there. It is nil if there is nothing.
func (p *Preview) Released() func(resource, node string) bool {
	resources, nodes := map[string]bool{}, map[string]bool{}
	stays := map[lookup.Arrival]bool{}
	for _, at := range p.First.Plan.Current {
		if at.Unmanaged {
			stays[lookup.Arrival{Resource: at.Resource, Node: at.Node}] = true
		}
	}
	for _, at := range p.Before.Plan.Current {
		if at.Unmanaged && !stays[lookup.Arrival{Resource: at.Resource, Node: at.Node}] {
			resources[state.BaseName(at.Resource)] = true
		}
	}
	for _, n := range p.Before.Plan.Nodes {
		if n.Maintenance && !slices.ContainsFunc(p.First.Plan.Nodes, func(is policy.NodeView) bool { return is.Name == n.Name && is.Maintenance }) {
			nodes[n.Name] = true
		}
	}
	if len(resources)+len(nodes) == 0 {
		return nil
	}
	return func(resource, node string) bool { return resources[state.BaseName(resource)] || nodes[node] }
}

// WithoutMaintenance previews the same change as if no setting left the cluster, a node or a resource alone.
// It is nil if none does.
func (p *Preview) WithoutMaintenance() *Preview {
	to := withoutMaintenance(p.To, p.Now)
	if to == p.To {
		return nil
	}
	later, err := p.Between(withoutMaintenance(p.From, p.Now), to)
	if err != nil {
		return nil
	}
	later.Running = later.Before.Plan.Placement
	return later
}

// withoutMaintenance is a state without the settings that leave the cluster, nodes and resources alone. It is st if there are none.
func withoutMaintenance(st *state.State, now time.Time) *state.State {
	var ends []state.Command
	no, asConfigured := false, ""
	if st.Settings.Cluster.Maintenance {
		ends = append(ends, state.Command{SetCluster: &state.SetCluster{Maintenance: &no}})
	}
	for name, set := range st.Settings.Nodes {
		if set.Maintenance {
			ends = append(ends, state.Command{SetNode: &state.SetNode{Node: name, Maintenance: &no}})
		}
	}
	for name, set := range st.Settings.Resources {
		if set.Maintenance != "" || set.Managed != "" {
			ends = append(ends, state.Command{SetResource: &state.SetResource{Resource: name, Maintenance: &asConfigured, Managed: &asConfigured}})
		}
	}
	for _, end := range ends {
		st = lookup.Supposing(st, end, now)
	}
	return st
}
