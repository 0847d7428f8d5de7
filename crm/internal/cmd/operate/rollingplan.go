package operate

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/submit"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// A turn is what the restart of one instance takes, as the cluster is now.
type turn struct {
	node     string
	promoted bool     // it has the only promoted role, which goes to another instance first
	failing  bool     // it does not pass its checks
	drains   []string // virtual servers that send it connections
	moves    []string // resources that would restart with it, and can run elsewhere
	restarts []string // those that restart all the same: "ip (n1)"
	found    finding.List
}

// rank orders the turns. What serves nobody goes first, and what others follow goes last, so that they move once.
func (t turn) rank() int {
	switch {
	case t.promoted:
		return 3
	case t.failing:
		return 0
	case len(t.moves) > 0:
		return 2
	}
	return 1
}

// String is a line of the plan.
func (t turn) String() string {
	var steps []string
	if t.promoted {
		steps = append(steps, "hand the promoted role over")
	}
	if len(t.drains) > 0 {
		steps = append(steps, "drain in "+strings.Join(t.drains, ", "))
	}
	if len(t.moves) > 0 {
		steps = append(steps, "move "+strings.Join(t.moves, ", ")+" away")
	}
	line := "  " + t.node + ": " + strings.Join(append(steps, "restart"), ", ")
	if len(t.restarts) > 0 {
		line += "; also stops and starts again: " + strings.Join(t.restarts, ", ")
	}
	return line
}

// plan tries each turn, shows them in their order, and asks.
func (r *rolling) plan(ctx context.Context) (turns []turn, err error) {
	st, err := r.API().Status(ctx)
	if err != nil {
		return nil, err
	}
	nodes := runningOn(st, r.Resource)
	if len(nodes) < 2 {
		if _, err := r.try(ctx, r.Resource, "restart", ""); err != nil { // it knows best why
			return nil, err
		}
		return nil, exit.Errorf(exit.NotApplicable, "%s runs on one node only, so no other instance could serve clients: restart it without --rolling", r.Resource)
	}
	for _, node := range nodes {
		t, err := r.turnOf(ctx, st, node)
		if err == nil && t.promoted {
			_, err = r.try(ctx, r.Resource, "move", "")
		}
		if err != nil {
			return nil, err
		}
		turns = append(turns, t)
	}
	slices.SortStableFunc(turns, func(a, b turn) int { return cmp.Compare(a.rank(), b.rank()) })
	lines, disturbs := []string{r.Resource + " restarts on one node after the other:"}, false
	var found finding.List
	for _, t := range turns {
		lines, found = append(lines, t.String()), append(found, t.found...)
		disturbs = disturbs || t.promoted || len(t.moves)+len(t.restarts) > 0
	}
	return turns, submit.ReviewSteps(r.App, lines, found, disturbs)
}

// turnOf has the daemon judge the changes of a turn. What follows the promoted role is known only once that has gone.
func (r *rolling) turnOf(ctx context.Context, st *api.Status, node string) (turn, error) {
	parts := console.Parts(st.Resources, []string{r.Resource})
	t := turn{node: node, failing: r.failedCheck(ctx, node) != ""}
	for _, vs := range st.VirtualServers {
		serves := parts[vs.Clone] || vs.Clone == lookup.CloneOf(st.Shape, r.Resource)
		if serves && vs.Clone != "" && vs.Director != "" && !hasSetting(vs.Settings, "drain-"+vs.Resource+"-"+node) {
			t.drains = append(t.drains, vs.Resource)
		}
	}
	if t.promoted = slices.Equal(lookup.PromotedNodes(instancesOf(st, r.Resource)), []string{node}); t.promoted {
		return t, nil
	}
	p, err := r.try(ctx, r.Resource, "restart", node)
	if err != nil {
		return t, err
	}
	for _, top := range st.Resources {
		members := console.Parts(st.Resources, []string{top.ID})
		stops := slices.ContainsFunc(p.Actions, func(a policy.Action) bool {
			return a.Task == policy.TaskStop && a.Node == node && members[state.BaseName(a.Resource)]
		})
		if stops && top.Kind != policy.Clone && r.canLeave(ctx, st, top.ID, node) {
			t.moves = append(t.moves, top.ID)
			for name := range members {
				parts[name] = true
			}
		}
	}
	t.restarts = submit.Restarting(p, parts)
	t.found = slices.DeleteFunc(p.Findings, func(f finding.Finding) bool { return len(t.drains) > 0 && slices.Contains(p.Resets, f.Text) })
	return t, nil
}

// canLeave says whether a ban would take a resource to another node, and stop nothing. The end of a ban would also end
// an operator's own rule for that node.
func (r *rolling) canLeave(ctx context.Context, st *api.Status, name, node string) bool {
	if slices.ContainsFunc(st.Manual, func(m api.ManualRule) bool { return m.Object == name && m.Node == node && m.Kind != "move" }) {
		return false
	}
	p, err := r.try(ctx, name, "ban", node)
	return err == nil && len(p.Moves) > 0 && !slices.ContainsFunc(p.Moves, lookup.Movement.Stops)
}

// try returns the plan of a change, or its refusal.
func (r *rolling) try(ctx context.Context, name, verb, node string) (*api.Plan, error) {
	dry, err := r.API().Resource(api.Strictly(ctx), name, verb, api.ResourceRequest{Node: node, Force: r.Force}, true)
	if err != nil {
		return nil, err
	}
	return cmp.Or(dry.Plan, &api.Plan{}), nil
}

func hasSetting(settings []api.ManualRule, id string) bool {
	return slices.ContainsFunc(settings, func(m api.ManualRule) bool { return m.ID == id })
}

// instancesOf are the active instances of all parts of a resource.
func instancesOf(st *api.Status, name string) []policy.Placement {
	parts := console.Parts(st.Resources, []string{name})
	return slices.DeleteFunc(slices.Clone(st.Placement), func(p policy.Placement) bool { return !parts[state.BaseName(p.Resource)] || !lookup.Active(p) })
}

func runningOn(st *api.Status, name string) (nodes []string) {
	for _, p := range instancesOf(st, name) {
		nodes = append(nodes, p.Node)
	}
	slices.Sort(nodes)
	return slices.Compact(nodes)
}
