package policy

import "slices"

// emit decides which actions become part of the plan, in the order in which
// they are written.
func (m *model) emit() []*action {
	out := make([]*action, 0, len(m.actions))
	var visit func(r *resource)
	add := func(a *action) {
		if !a.emitted && m.wanted(a) {
			a.emitted = true
			out = append(out, a)
		}
	}
	own := func(r *resource) {
		for _, a := range slices.Backward(r.actions) {
			add(a)
		}
	}
	visit = func(r *resource) {
		if r.isClone() {
			for _, a := range slices.Backward(r.actions) {
				m.refreshView(a, nil)
			}
			m.notifyClone(r)
		} else if r.kind != Bundle {
			own(r)
		}
		for _, c := range r.children {
			visit(c)
		}
		if r.isClone() {
			own(r)
		}
	}
	for _, r := range m.resources {
		if r.kind == Bundle && r.bundle.inner != nil {
			visit(r.bundle.inner)
		}
		visit(r)
	}
	for _, a := range slices.Backward(m.actions) {
		add(a)
	}
	return out
}

// wanted tells whether an action can and shall be done.
func (m *model) wanted(a *action) bool {
	if !a.runnable() || !a.required() && !a.is(actAlways) {
		return false
	}
	if a.rsc != nil && !a.rsc.managed && a.task != TaskMonitor && a.key.interval == 0 {
		return false
	}
	if a.is(actPseudo) || a.task == "stonith" || a.task == TaskShutdown {
		return true
	}
	n := a.node
	if n == nil {
		return false
	}
	return a.is(actOnDC) || n.isGuest() && !n.resetNeeded || n.online && !n.unclean
}

// inOrder finds out what each action waits for, and sorts the actions so that
// predecessors come first. Actions in a loop, and those that wait for them, can
// never run and are returned apart.
func (m *model) inOrder(list []*action) (sorted, loop []*action) {
	m.findInputs(list)
	waiting := make([]int32, len(m.actions)+1) // by id: how many predecessors are still to come
	sorted = make([]*action, 0, len(list))
	for _, a := range m.actions {
		if !a.emitted {
			continue
		}
		if waiting[a.id] = int32(len(a.inputs)); len(a.inputs) == 0 {
			sorted = append(sorted, a)
		}
	}
	followers, from := m.followers(list)
	for i := 0; i < len(sorted); i++ {
		id := sorted[i].id
		for _, f := range followers[from[id]:from[id+1]] {
			if waiting[f.id]--; waiting[f.id] == 0 {
				sorted = append(sorted, f)
			}
		}
	}
	if len(sorted) == len(list) {
		return sorted, nil
	}
	for _, a := range m.actions {
		if a.emitted && waiting[a.id] > 0 {
			loop = append(loop, a)
		}
	}
	return sorted, loop
}

// findInputs lists what each action of the plan waits for.
func (m *model) findInputs(list []*action) {
	all := make([]*action, 0, m.numRelations)
	var merged []relation
	for _, a := range list {
		merged = a.mergeInputs(merged[:0])
		from := len(all)
		for i := range merged {
			if m.isInput(&merged[i]) {
				all = append(all, merged[i].first)
			}
		}
		a.inputs = all[from:len(all):len(all)]
	}
}

// followers lists the actions that wait for each action: those that wait for
// the one with id i are from place from[i] up to from[i+1].
func (m *model) followers(list []*action) (followers []*action, from []int32) {
	from = make([]int32, len(m.actions)+2)
	for _, a := range list {
		for _, first := range a.inputs {
			from[first.id+1]++
		}
	}
	for i := 1; i < len(from); i++ {
		from[i] += from[i-1]
	}
	followers = make([]*action, from[len(from)-1])
	next := slices.Clone(from)
	for _, a := range list {
		for _, first := range a.inputs {
			followers[next[first.id]] = a
			next[first.id]++
		}
	}
	return followers, from
}

// mergeInputs collects the relations to earlier actions of the plan, by the id
// of those, with what several relations to one action say made one.
func (a *action) mergeInputs(list []relation) []relation {
	for r := a.before; r != nil; r = r.olderBefore {
		if r.first.emitted {
			list = append(list, *r)
		}
	}
	if len(list) < 2 {
		return list
	}
	slices.SortFunc(list, func(x, y relation) int { return int(x.first.id - y.first.id) })
	out := list[:1]
	for _, r := range list[1:] {
		if last := &out[len(out)-1]; last.first == r.first {
			last.flags |= r.flags
		} else {
			out = append(out, r)
		}
	}
	return out
}

// isInput tells whether a relation makes its action wait for the first one.
func (m *model) isInput(r *relation) bool {
	f, t := r.first, r.then
	switch {
	case r.flags == 0:
		return false
	case !f.runnable() && r.flags&^(ordered|thenImpliesFirstGraphed|firstImpliesThenGraphed) == 0,
		!f.runnable() && r.flags&(minRunnable|unmigratableThenBlocks) != 0,
		r.flags&ifFirstUnmigratable != 0 && f.is(actMigratable),
		r.flags == ordered && f.is(actMigratable) && f.key.task == TaskStop:
		return false
	case r.flags == ifOnSameNodeOrTarget:
		if t.rsc != nil && t.task == TaskMigrateTo {
			return f.node == t.rsc.assigned
		}
		return f.node == t.node && f.required()
	case r.flags == ifRequiredOnSameNode:
		return (f.node == nil || t.node == nil || f.node == t.node) && f.required()
	case f.rsc != nil && f.rsc != t.rsc && f.rsc.failed && !f.rsc.managed && f.key.task == TaskStop &&
		t.rsc != nil && t.rsc.isClone():
		return false
	case !f.required() && !f.is(actAlways) && !f.emitted && !m.wanted(f):
		return false
	}
	return true
}
