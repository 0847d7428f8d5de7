package policy

import (
	"cmp"
	"slices"
)

// place is one node where a primitive is, and as what.
type place struct {
	n  *node
	as role
}

// places is where a primitive is while the plan is thought through.
type places []place

// placements computes where everything is now, and where it is when all actions
// were successful.
func (m *model) placements(p *Plan, emitted []*action) {
	var gone nodeSet
	for _, a := range emitted {
		if a.rsc == nil && a.task == "stonith" && a.special().fenceOp != TaskOn {
			gone.add(a.node)
		}
	}
	primitives := 0
	m.eachPrimitive(func(*resource) { primitives++ })
	p.Current, p.Placement = make([]Placement, 0, primitives), make([]Placement, 0, primitives)
	var now, after places
	var moves []*action
	var waiting []*resource
	leads := map[*resource]bool{}
	m.eachPrimitive(func(r *resource) {
		now, after = now[:0], after[:0]
		for _, n := range r.active {
			now.put(n, r.activeRole())
		}
		for _, x := range now {
			if !gone.has(x.n) {
				after.put(x.n, x.as)
			}
		}
		moves = r.moves(moves[:0])
		for _, a := range moves {
			after.do(a)
		}
		if top := r.top; top.promotable && top.promotedMax > 0 {
			leads[top] = leads[top] || now.lead() || after.lead() || r.disabled() || !r.managed
			if len(now) > 0 && len(after) > 0 && !slices.Contains(waiting, top) {
				waiting = append(waiting, top)
			}
		}
		p.Current = r.addPlacements(p.Current, now, r.failed)
		r.notePending(p.Current[len(p.Current)-len(now):])
		p.Placement = r.addPlacements(p.Placement, after, r.failed && len(moves) == 0)
	})
	for _, top := range waiting {
		if !leads[top] {
			p.Unpromoted = append(p.Unpromoted, top.name)
		}
	}
}

// moves lists what the plan does that changes where a primitive is, in the
// order of the plan.
func (r *resource) moves(list []*action) []*action {
	for _, a := range r.actions {
		if !a.emitted {
			continue
		}
		switch a.task {
		case TaskStop, TaskStart, TaskPromote, TaskDemote:
			list = append(list, a)
		}
	}
	slices.SortFunc(list, func(a, b *action) int { return cmp.Compare(a.place, b.place) })
	return list
}

// activeRole is the role of a resource where it is active.
func (r *resource) activeRole() role {
	x := max(r.role, started)
	if r.top.promotable && x == started {
		x = unpromoted
	}
	return x
}

func (s places) lead() bool {
	return slices.ContainsFunc(s, func(x place) bool { return x.as == promoted })
}

func (s places) on(n *node) *place {
	for i := range s {
		if s[i].n == n {
			return &s[i]
		}
	}
	return nil
}

func (s *places) put(n *node, as role) {
	if x := s.on(n); x != nil {
		x.as = as
		return
	}
	*s = append(*s, place{n, as})
}

// do applies one action.
func (s *places) do(a *action) {
	up := started
	if a.rsc.top.promotable {
		up = unpromoted
	}
	at := s.on(a.node)
	switch a.task {
	case TaskStop:
		*s = slices.DeleteFunc(*s, func(x place) bool { return x.n == a.node })
	case TaskStart:
		if !a.is(actPseudo) || at == nil || at.as != promoted {
			s.put(a.node, up)
		}
	case TaskPromote:
		s.put(a.node, promoted)
	case TaskDemote:
		if at != nil {
			at.as = unpromoted
		}
	}
}

// notePending says what is under way where a primitive is.
func (r *resource) notePending(here []Placement) {
	switch r.pendingTask {
	case TaskStart, TaskStop, TaskPromote, TaskDemote, TaskMigrateTo, TaskMigrateFrom:
		for i := range here {
			if here[i].Node == r.pendingNode.name {
				here[i].Pending = r.pendingTask
			}
		}
	}
}

// addPlacements describes where a primitive is.
func (r *resource) addPlacements(list []Placement, s places, failed bool) []Placement {
	base := Placement{
		Resource: r.id, Role: RoleStopped, Blocked: r.blocked, Unmanaged: !r.managed, Orphaned: r.removed, Disabled: r.disabled(),
		Unfencing: r.needsUnfencing,
	}
	if len(s) == 0 {
		if r.removed {
			return list
		}
		return append(list, base)
	}
	slices.SortFunc(s, func(a, b place) int { return cmp.Compare(a.n.index, b.n.index) })
	for _, at := range s {
		x := base
		x.Node, x.Role, x.Failed = at.n.name, at.as.public(), failed && r.activeOn(at.n)
		list = append(list, x)
	}
	return list
}
