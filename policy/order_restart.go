package policy

// In a CIB, a promotion restarts only those followers that run on its node. But most agents withdraw their
// score when they stop, so halfway through the restart of a promoted instance none may be promotable, and the
// next decision would stop the other followers: after the demotion, and named by no plan.
//
// Invariant (with Status.Careful): what is ordered after a promotion stops before the promoted instance
// restarts, on every node.

// followsRestartedRole says whether f is the promotion of a clone that has no promoted instance during a
// restart, and t belongs to another resource.
func (m *model) followsRestartedRole(f, t *action) bool {
	if !m.st.Careful || f.rsc == nil || t.rsc == nil || !f.rsc.isClone() || !f.rsc.promotable ||
		t.rsc.outermost() == f.rsc.outermost() || foldBack(eventTask(f)) != TaskPromote {
		return false
	}
	restarts, stays := false, false
	f.rsc.primitives(func(r *resource) {
		if r.role != promoted || r.next != promoted || !r.activeOn(r.assigned) {
			return
		}
		stop := r.newestTask(TaskStop, r.assigned)
		stops := stop != nil && stop.required()
		restarts, stays = restarts || stops, stays || !stops
	})
	return restarts && !stays
}
