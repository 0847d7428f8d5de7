package control

import (
	"cmp"
	"slices"

	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// The engine counts a resource as started or promoted as soon as that is under way. If it is the last of
// its group or clone, a new decision takes the whole for done, and orders nothing after it.
//
// Invariant: what is ordered after a group or clone does not begin while a member's start or promotion
// is in flight.

// resourceTask is a task of a resource as an order names it.
type resourceTask struct{ resource, task string }

// holdFollowers takes those starts and promotions out of d.Ready.
func holdFollowers(d *decide.Decision, s *state.State) {
	c := d.Input.Config
	if !slices.ContainsFunc(d.Ready, func(a policy.Action) bool { return decide.Begins(a.Task) }) {
		return
	}
	flying := underWay(s, d)
	if len(flying) == 0 {
		return
	}
	named := map[string]*policy.Resource{}
	state.EachResource(c, func(r *policy.Resource) { named[r.ID] = r })
	waits := map[resourceTask][]string{} // the nodes on which each primitive's task waits
	eachOrdered(c, flying, func(first, then resourceTask) {
		for name := range state.Descendants(named[then.resource]) {
			waits[resourceTask{name, then.task}] = append(waits[resourceTask{name, then.task}], flying[first]...)
		}
	})
	d.Ready = slices.DeleteFunc(d.Ready, func(a policy.Action) bool {
		nodes := waits[resourceTask{state.BaseName(a.Resource), a.Task}]
		return decide.Begins(a.Task) && (slices.Contains(nodes, a.Node) || slices.Contains(nodes, everywhere))
	})
}

// everywhere stands for all nodes.
const everywhere = ""

// underWay are the starts and promotions in flight within groups and clones, under the names of these,
// with the nodes on which followers wait. Once one instance of a clone is ready, a slow one holds up
// only its own node.
func underWay(s *state.State, d *decide.Decision) map[resourceTask][]string {
	c := d.Input.Config
	of := map[string][]*state.Operation{}
	for _, op := range s.Pending {
		if task := op.Action.Task; task == policy.TaskStart || task == policy.TaskPromote {
			name := state.BaseName(op.Action.Resource)
			of[name] = append(of[name], op)
		}
	}
	if len(of) == 0 {
		return nil
	}
	ready := map[resourceTask]bool{}
	for _, p := range d.Plan.Current {
		if name := state.BaseName(p.Resource); of[name] != nil && p.Role != policy.RoleStopped && !p.Failed {
			ready[resourceTask{name, policy.TaskStart}] = ready[resourceTask{name, policy.TaskStart}] || p.Pending != policy.TaskStart
			ready[resourceTask{name, policy.TaskPromote}] = ready[resourceTask{name, policy.TaskPromote}] || p.Role == policy.RolePromoted && p.Pending != policy.TaskPromote
		}
	}
	out := map[resourceTask][]string{}
	for i := range c.Resources {
		top := &c.Resources[i]
		if top.Kind == policy.Primitive {
			continue
		}
		for name := range state.Descendants(top) {
			for _, op := range of[name] {
				at, node := resourceTask{top.ID, op.Action.Task}, everywhere
				if top.Kind != policy.Group && ready[resourceTask{name, op.Action.Task}] {
					node = op.Node
				}
				out[at] = append(out[at], node)
			}
		}
	}
	return out
}

// eachOrdered calls f for each pair that an order puts one after the other, if the first is in flying.
func eachOrdered(c *policy.Config, flying map[resourceTask][]string, f func(first, then resourceTask)) {
	pair := func(firsts, thens []resourceTask) {
		for _, first := range firsts {
			for i := 0; i < len(thens) && flying[first] != nil; i++ {
				if thens[i].resource != first.resource {
					f(first, thens[i])
				}
			}
		}
	}
	for _, k := range c.Constraints {
		o := k.Order
		if o == nil {
			continue
		}
		pair(tasksOf(c, o.FirstAction, o.First), tasksOf(c, cmp.Or(o.ThenAction, o.FirstAction), o.Then))
		var before []resourceTask
		for _, set := range o.Sets {
			members := tasksOf(c, set.Action, set.Resources...)
			for i := 1; i < len(members) && !policy.IsFalse(set.Sequential); i++ {
				pair(members[i-1:i], members[i:i+1])
			}
			pair(before, members)
			if before = members; policy.IsFalse(set.RequireAll) {
				before = nil // one of them is enough
			}
		}
	}
}

// tasksOf are those of resources and of the members of tags. The task is a start unless it is named.
func tasksOf(c *policy.Config, task string, names ...string) []resourceTask {
	var out []resourceTask
	for _, name := range names {
		members := []string{name}
		if i := slices.IndexFunc(c.Tags, func(t policy.Tag) bool { return t.ID == name }); i >= 0 {
			members = c.Tags[i].Members
		}
		for _, member := range members {
			out = append(out, resourceTask{member, cmp.Or(task, policy.TaskStart)})
		}
	}
	return out
}

// primitiveTask is a task of a primitive, such as its start.
type primitiveTask struct{ task, resource string }

// behindClones returns the starts and stops that are ordered after the start or stop of a clone of which
// an instance is in the middle of it. The engine counts that as done, so a new decision lacks the order
// that the last one had. Clones that follow a clone are left out: they may be interleaved.
func behindClones(s *state.State) map[primitiveTask]bool {
	flying := map[primitiveTask]bool{}
	for _, op := range s.Pending {
		if task := op.Action.Task; task == policy.TaskStart || task == policy.TaskStop {
			flying[primitiveTask{task, state.BaseName(op.Action.Resource)}] = true
		}
	}
	if len(flying) == 0 {
		return nil
	}
	c := s.Config.Policy
	view, awaited, single := static.Read(c), map[primitiveTask]bool{}, map[string]*policy.Resource{}
	for i := range c.Resources {
		switch top := &c.Resources[i]; top.Kind {
		case policy.Clone:
			for part := range state.Descendants(top) {
				for _, task := range []string{policy.TaskStart, policy.TaskStop} {
					if flying[primitiveTask{task, part}] && !hasMinimum(view, top) {
						awaited[primitiveTask{task, top.ID}] = true
					}
				}
			}
		case policy.Group, policy.Primitive:
			single[top.ID] = top
			for j := range top.Children {
				single[top.Children[j].ID] = &top.Children[j]
			}
		}
	}
	held := map[primitiveTask]bool{}
	for _, k := range c.Constraints {
		o := k.Order
		if o == nil || o.FirstInstance != "" || cmp.Or(o.RequireAll, "true") != "true" {
			continue
		}
		if first := cmp.Or(o.FirstAction, policy.TaskStart); awaited[primitiveTask{first, o.First}] {
			for part := range state.Descendants(single[o.Then]) {
				held[primitiveTask{cmp.Or(o.ThenAction, first), part}] = true
			}
		}
	}
	return held
}

// hasMinimum reports whether some instances of a clone are enough for what is ordered after it.
func hasMinimum(view *static.View, clone *policy.Resource) bool {
	return view.Meta(clone, "clone-min").May(func(value string) bool { return value != "" && value != "0" })
}
