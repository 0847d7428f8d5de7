package policy

import "slices"

// A resource that cannot stop holds back the earlier members of its group. The orderings alone do
// not carry that to what the group stands on, nor to the instances of a clone: a volume would be
// taken from under a mounted file system. A running cluster asks for more; see Status.Careful.
//
// Invariant: what a mandatory order stops or demotes after a resource stays as it is on that
// resource's node, for as long as that resource has to stop and cannot.
//
// Without quorum it does not hold, for there a demotion matters more.

// holdPrerequisites runs when the orderings have settled.
func (m *model) holdPrerequisites() {
	if !m.st.Careful || !m.quorum {
		return
	}
	seen := map[*action]bool{}
	for more := true; more; {
		more = false
		for _, a := range m.actions {
			if a.stuck() && !seen[a] {
				seen[a], more = true, true
				m.holdAfter(a)
			}
		}
	}
}

// stuck tells a stop that is needed and impossible, on a node that is well.
func (a *action) stuck() bool {
	return a.task == TaskStop && a.key.interval == 0 && a.single() && !a.runnable() && a.required() && !a.is(actPseudo) &&
		(a.rsc.managed || a.rsc.blocked) && a.node != nil && a.node.online && !a.node.unclean
}

// holdAfter follows the orders of a stuck resource, and those of its group and clone.
func (m *model) holdAfter(stop *action) {
	for r := stop.rsc; r != nil; r = r.parent {
		for _, f := range r.actions {
			if foldBack(eventTask(f)) != TaskStop {
				continue
			}
			for rel := f.after; rel != nil; rel = rel.olderAfter {
				t := rel.then
				if rel.asMade&thenImpliesFirst != 0 && t.rsc != nil && t.rsc.top != r.top && (t.task == TaskStop || t.task == TaskDemote) {
					t.rsc.primitives(func(p *resource) { m.keepOnNode(p, t.task, stop) })
				}
			}
		}
	}
}

// keepOnNode makes the stop or demotion of a primitive on the node of a stuck stop impossible, and
// all that relies on it.
func (m *model) keepOnNode(r *resource, task string, stop *action) {
	needed := func(a *action) bool { return a.runnable() && a.required() && a.key.interval == 0 }
	if !slices.ContainsFunc(r.actions, func(a *action) bool { return a.node == stop.node && a.task == task && needed(a) }) {
		return
	}
	stopped := false
	for _, a := range r.actions {
		if a.node == stop.node && needed(a) && (a.task == TaskStop || a.task == TaskDemote) {
			stopped = stopped || a.task == TaskStop
			m.forbid(a, stop)
		}
	}
	for _, a := range r.actions {
		if stopped && needed(a) && (a.task == TaskStart || a.task == TaskMigrateTo || a.task == TaskMigrateFrom) {
			m.forbid(a, stop)
		}
	}
	if r.role == promoted { // it is not demoted, so no instance takes its place
		r.top.primitives(func(p *resource) {
			for _, a := range p.with(opKey{TaskPromote, 0}) {
				if needed(a) {
					m.forbid(a, stop)
				}
			}
		})
	}
}

// forbid makes an action impossible because of another one. So is a start that must not happen beside it.
func (m *model) forbid(a, because *action) {
	a.reason = nil
	m.clear(a, actRunnable, because)
	m.blockDependents(a)
	m.update(a)
	m.updateAfter(a)
	for rel := a.after; rel != nil; rel = rel.olderAfter {
		if t := rel.then; rel.flags == ifRequiredOnSameNode && t.single() && t.node == a.node && t.runnable() && t.required() {
			m.forbid(t, a)
		}
	}
}
