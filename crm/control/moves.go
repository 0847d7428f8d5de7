package control

import (
	"fmt"
	"slices"

	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

func touches(d *decide.Decision, parts map[string]bool) bool {
	return slices.ContainsFunc(d.Plan.Actions, func(a policy.Action) bool {
		return a.Kind == policy.ResourceAction && a.Task != policy.TaskMonitor && parts[state.BaseName(a.Resource)]
	})
}

// endMoves ends moves that have arrived or expired. The move of a promoted role becomes a hold while the role
// would otherwise go back: some agents leave the best score with the former primary. So does the move of a resource
// without stickiness that would go back.
//
// Invariant: a hold, and the move of a restart, end when the instance fails. The agents then say who has the best data.
func (t *turn) endMoves(d *decide.Decision) {
	s := t.c.state
	for _, name := range mapkeys.Sorted(s.Settings.Moves) {
		m := s.Settings.Moves[name]
		parts := state.Descendants(state.FindResource(s.Config.Policy, name))
		here := func(is func(policy.Placement) bool) bool {
			return slices.ContainsFunc(d.Plan.Current, func(p policy.Placement) bool {
				return p.Node == m.Node && parts[state.BaseName(p.Resource)] && is(p)
			})
		}
		end := &state.EndMove{Resource: name, At: m.At}
		switch {
		case m.Holds && here(func(p policy.Placement) bool { return p.Unmanaged }):
			continue // nothing moves in maintenance, with or without it
		case (m.Holds || m.Returns) && here(func(p policy.Placement) bool { return p.Failed }), !m.Holds && m.Until <= d.At.Unix():
		case !arrived(d, s, m):
			continue
		case isClone(s, name):
			promoted := func(plan *policy.Plan) bool { return slices.Contains(decide.PromotedOn(plan.Placement, parts), m.Node) }
			end.Holds = needsMove(d, m, promoted)
		default: // its hold is weak and can stay, which spares each later decision a second run of the engine
			there := func(plan *policy.Plan) bool {
				return slices.ContainsFunc(decide.Instances(plan.Placement, parts), func(p policy.Placement) bool { return p.Node == m.Node })
			}
			end.Holds = m.Holds && there(d.Plan) || !m.Holds && needsMove(d, m, there)
		}
		if !m.Holds || !end.Holds {
			t.propose(fmt.Sprintf("move-end %s %d", name, m.At), state.Command{EndMove: end})
		}
	}
}

func isClone(s *state.State, name string) bool {
	r := state.FindResource(s.Config.Policy, name)
	return r != nil && r.Kind == policy.Clone
}

// needsMove says whether what a move has brought about holds in the decision, and would not without the move.
func needsMove(d *decide.Decision, m state.Move, holds func(*policy.Plan) bool) bool {
	if !holds(d.Plan) {
		return false
	}
	in, config := d.Input, *d.Input.Config
	config.Constraints = slices.DeleteFunc(slices.Clone(config.Constraints), func(c policy.Constraint) bool {
		return c.Location != nil && c.Location.ID == "move-"+m.Resource
	})
	in.Config = &config
	plan, err := policy.Decide(in)
	return err == nil && !holds(plan)
}

// arrived reports whether a move is over: the resource is on the target node, or cannot go there at all.
// For a clone, one instance counts, and for a promotable clone the promoted one.
func arrived(d *decide.Decision, s *state.State, m state.Move) bool {
	if n := s.Nodes[m.Node]; n != nil && n.Phase != state.PhaseMember {
		return true // what has recovered elsewhere is not stopped again when that node returns
	}
	if slices.ContainsFunc(d.Plan.Nodes, func(n policy.NodeView) bool { return n.Name == m.Node && n.KeptEmpty() }) {
		return true // nor when it comes online
	}
	parts := state.Descendants(state.FindResource(s.Config.Policy, m.Resource))
	now := decide.Instances(d.Plan.Current, parts)
	there := slices.ContainsFunc(now, func(p policy.Placement) bool { return p.Node == m.Node })
	elsewhere := slices.ContainsFunc(now, func(p policy.Placement) bool { return p.Node != m.Node && state.BaseName(p.Resource) == p.Resource })
	if there && !elsewhere {
		// What depends on it has no stickiness until it runs again, and could draw it back.
		return !touches(d, decide.Related(s, m.Resource))
	}
	if (m.Returns || m.Holds) && !there && slices.ContainsFunc(now, func(p policy.Placement) bool { return p.Role == policy.RolePromoted }) {
		return true // the restart has ended in a failover, and the role is not taken away again
	}
	planned := slices.ContainsFunc(decide.Instances(d.Plan.Placement, parts), func(p policy.Placement) bool { return p.Node == m.Node })
	if planned || touches(d, parts) || s.Index == 0 {
		return false
	}
	related := decide.Related(s, m.Resource)
	for _, op := range s.Pending { // its result may let the resource go there after all, unless that has failed there
		if related[state.BaseName(op.Action.Resource)] || !failedOn(s.Nodes[m.Node], parts) {
			return false
		}
	}
	return true
}

func failedOn(n *state.Node, parts map[string]bool) bool {
	return n != nil && slices.ContainsFunc(mapkeys.Sorted(parts), n.HasFailures)
}

// returnsIn returns the function that gives [state.Operation.Returns], so that the state knows where a restarted
// resource belongs. The course knows that too, but it ends with any unexpected event or a change of leader.
//
// Invariant: a failed instance does not get its promoted role back by right. The agents say who has the best data.
func returnsIn(s *state.State, plan *policy.Plan) func(*state.Operation) bool {
	type step struct{ task, primitive, node string }
	wanted, failed := map[step]bool{}, map[string]bool{}
	for _, a := range plan.Actions {
		if a.Kind == policy.ResourceAction {
			wanted[step{a.Task, state.BaseName(a.Resource), a.Node}] = true
		}
	}
	for _, b := range plan.Blocked { // a start that has its node only waits for something
		wanted[step{b.Task, state.BaseName(b.Resource), b.Node}] = true
	}
	tops := decide.TopsOf(s.InForce())
	for _, p := range plan.Current {
		if top := tops[state.BaseName(p.Resource)]; top != nil && p.Failed && p.Role == policy.RolePromoted {
			failed[top.ID] = true
		}
	}
	return func(op *state.Operation) bool {
		name := state.BaseName(op.Action.Resource)
		restarts := wanted[step{policy.TaskStart, name, op.Node}]
		if top := tops[name]; op.Action.Task == policy.TaskDemote && top != nil {
			_, moving := s.Settings.Moves[top.ID]
			return restarts && wanted[step{policy.TaskPromote, name, op.Node}] && !failed[top.ID] && !moving
		}
		return restarts && op.Action.Task == policy.TaskStop
	}
}
