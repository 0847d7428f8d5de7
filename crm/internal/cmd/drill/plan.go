package drill

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/change/rules"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/internal/service/nodetest"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// plan chooses the steps with dry runs. It fails if it can already tell that a failover would not work.
func (d *drill) plan(ctx context.Context, names []string) (err error) {
	if d.initial, err = d.client.Status(ctx); err != nil {
		return err
	}
	if d.state, err = d.client.StateAsAllowed(ctx); err != nil {
		return err
	}
	services, err := d.services(names)
	if err != nil {
		return err
	}
	if why := whyUnfit(d.initial); why != "" {
		return exit.Errorf(exit.Failure, "the drill cannot start: %s", why)
	}
	for _, node := range nodesOf(d.initial) {
		if d.initial.Options.Fencing && d.state.HasDeviceFor(node) {
			d.add(step{Action: query, Node: node})
		}
	}
	for _, name := range services {
		if err := d.planMoves(ctx, name); err != nil {
			return err
		}
	}
	if d.fence {
		return d.planFencings(ctx)
	}
	if !slices.ContainsFunc(d.steps, isPlannedMove) {
		d.app.Note("%s", planText(d.steps))
		return exit.Errorf(exit.Failure, "no service can move to another node, so there is nothing to test")
	}
	return nil
}

func isPlannedMove(s *step) bool { return s.Action == move && s.Result == notRun }

func (d *drill) add(s step) {
	if s.Result = notRun; s.Reason != "" {
		s.Result = skipped
	}
	d.steps = append(d.steps, &s)
}

// services returns the top-level resources to move. Promotable clones come first, because their addresses follow them.
func (d *drill) services(names []string) ([]string, error) {
	c, devices := d.state.Config.Policy, lookup.FenceDevices(d.state)
	for _, name := range names {
		if state.FindResource(c, name) == nil {
			return nil, exit.Errorf(exit.NoSuchObject, "there is no resource %q", name)
		}
	}
	var promotable, others []string
	for _, r := range c.Resources {
		parts := state.Descendants(&r)
		switch named := slices.ContainsFunc(names, func(name string) bool { return parts[name] }); {
		case devices[r.ID] || len(names) > 0 && !named:
		case lookup.Promotable(c, r.ID):
			promotable = append(promotable, r.ID)
		case named || r.Kind != policy.Clone:
			others = append(others, r.ID)
		}
	}
	return append(promotable, others...), nil
}

// home returns the only node where a resource runs or is promoted, or "".
func (d *drill) home(placement []policy.Placement, name string) string {
	if nodes := lookup.Homes(d.state, placement, name); len(nodes) == 1 {
		return nodes[0]
	}
	return ""
}

func (d *drill) whyImmobile(name string) string {
	switch r := console.FindResource(d.initial.Resources, name); {
	case r == nil || d.home(d.initial.Placement, name) == "":
		return "it is not active on exactly one node"
	case r.Unmanaged:
		return "it is unmanaged or in maintenance"
	}
	for _, rule := range d.state.Settings.Rules {
		if rule.Resource == name && rule.Score != "-INFINITY" { // clearing the drill's move would remove it too
			return "it has a manual preference; 'crm resource clear " + name + "' removes that"
		}
	}
	return ""
}

// planMoves takes a service to each node that no earlier step takes it to, and back.
func (d *drill) planMoves(ctx context.Context, name string) error {
	if why := d.whyImmobile(name); why != "" {
		d.add(step{Action: move, Resource: name, Reason: why})
		return nil
	}
	home, away := d.home(d.initial.Placement, name), false
	for _, node := range nodesOf(d.initial) {
		covered := slices.ContainsFunc(d.steps, func(s *step) bool { return d.home(s.placement, name) == node })
		if node == home || covered {
			continue
		}
		s, err := d.planMove(ctx, name, node)
		if err != nil {
			return err
		}
		d.add(s)
		away = away || s.Reason == "" && !s.Returns
	}
	if away {
		d.add(step{Action: move, Resource: name, Node: home})
	}
	return nil
}

// planMove skips a node that the configuration excludes, and fails for a node that is broken.
func (d *drill) planMove(ctx context.Context, name, node string) (step, error) {
	s := step{Action: move, Resource: name, Node: node}
	plan, err := d.preview(ctx, &s)
	code, found := exit.FindingsOf(err)
	if s.Returns = code == rules.MoveReturns.Code && len(found.Refusals()) == 1; s.Returns {
		plan, err = d.preview(ctx, &s)
	}
	switch fault := d.faultOn(node, name); {
	case err == nil:
		s.Affects, s.placement = d.affected(plan, name), plan.Placement
	case code == "":
		return s, err
	case code == rules.MoveImpossible.Code && fault == "":
		s.Reason = err.Error()
	default:
		return s, exit.Errorf(exit.Failure, "%s cannot fail over to %s: %s", name, node, cmp.Or(fault, withoutForce(err)))
	}
	return s, nil
}

// withoutForce is the text of a refusal without the advice to use -F, which a drill ignores.
func withoutForce(err error) string {
	_, found := exit.FindingsOf(err)
	return cmp.Or(strings.Join(found.Refusals().Texts(), "; "), err.Error())
}

// faultOn describes a known fault of a service, or of a related resource, on a node.
func (d *drill) faultOn(node, name string) string {
	related := decide.Related(d.state, name)
	for _, f := range d.initial.Failures {
		if f.Node == node && related[state.BaseName(f.Resource)] {
			return failureText(f)
		}
	}
	for _, f := range d.initial.Findings {
		if f.Node == node && related[state.BaseName(f.Resource)] {
			return f.Text
		}
	}
	return cmp.Or(nodetest.Barred(d.state, related)[node], lookup.DegradedOn(d.state, name, node))
}

// affected returns the other resources that a plan interrupts.
func (d *drill) affected(plan *api.Plan, name string) []string {
	own, devices := console.Parts(d.initial.Resources, []string{name}), lookup.FenceDevices(d.state)
	others := map[string]bool{}
	for _, a := range plan.Actions {
		id := state.BaseName(a.Resource)
		if a.Kind == policy.ResourceAction && lookup.ChangesRole(a.Task) && !own[id] && !devices[id] {
			others[id] = true
		}
	}
	return mapkeys.Sorted(others)
}

// planFencings moves a service to each node before it is fenced, so that there is a failover to measure.
func (d *drill) planFencings(ctx context.Context) error {
	moves := lists.Filter(d.steps, func(s *step) bool { return isPlannedMove(s) && !s.Returns })
	for _, n := range d.initial.Nodes {
		s := step{Action: fence, Node: n.Name}
		switch {
		case n.Remote:
			continue
		case n.Name == d.initial.Node:
			s.Reason = "the drill runs there; repeat it on another node"
		case n.Maintenance || slices.ContainsFunc(d.initial.Placement, func(p policy.Placement) bool { return p.Node == n.Name && p.Unmanaged }):
			s.Reason = "resources there are unmanaged or in maintenance"
		default:
			if _, err := d.preview(ctx, &s); err != nil {
				return exit.Errorf(exit.Failure, "the drill cannot %s: %s", &s, withoutForce(err))
			}
			if i := slices.IndexFunc(moves, func(m *step) bool { return m.Node == n.Name }); i >= 0 {
				d.add(*moves[i])
			}
		}
		d.add(s)
	}
	for _, m := range moves {
		if m.Node == d.home(d.initial.Placement, m.Resource) {
			d.add(*m)
		}
	}
	return nil
}
