package policy

import "slices"

// probeNode asks the agents on a node what is there, as far as that is not
// known.
func (m *model) probeNode(n *node) {
	if !n.online {
		if n.isRemoteNode() && n.conn != nil && m.connectionState(n) == connectionFailed {
			m.fenceNode(n, "the connection is unrecoverable", false)
		}
		return
	}
	if n.unclean || n.noProbes {
		return
	}
	n.probedFirst = m.probedFirst(n)
	for _, r := range m.resources {
		m.probe(r, n)
	}
}

// probe creates the probes of a resource on a node; it tells whether there are
// any.
func (m *model) probe(r *resource, n *node) bool {
	switch r.kind {
	case Group:
		any := false
		for _, c := range r.children {
			any = m.probe(c, n) || any
		}
		return any
	case Clone:
		return m.probeClone(r, n)
	case Bundle:
		return m.probeBundle(r, n)
	}
	return m.probePrimitive(r, n)
}

func (m *model) probeClone(r *resource, n *node) bool {
	if r.exclusiveProbes {
		if e := r.allowed.at(n); e == nil || e.probe != probeExclusive {
			if e != nil {
				r.allowed[n.index] = entry{}
			}
			return false
		}
	}
	m.sortByNumber(r)
	if r.unique {
		any := false
		for _, c := range r.children {
			any = m.probe(c, n) || any
		}
		return any
	}
	if len(r.children) == 0 {
		return false
	}
	chosen := r.children[0]
	var assigned *resource
	for _, c := range r.children {
		knows := false
		c.primitives(func(p *resource) { knows = knows || p.known.has(n) })
		if knows {
			return m.probe(c, n)
		}
		if assigned == nil && c.any(func(x *resource) bool { return x.kind == Primitive && x.assigned == n }) {
			assigned = c
		}
	}
	if assigned != nil {
		chosen = assigned
	}
	return m.probe(chosen, n)
}

// probePrimitive probes a primitive unless something speaks against it.
func (m *model) probePrimitive(r *resource, n *node) bool {
	if !m.mayProbe(r, n) {
		return false
	}
	a := m.create(r, TaskMonitor, 0, n, false)
	a.flags &^= actOptional
	m.orderProbeAndUnfencing(r, n, a)
	if !r.activeOn(n) {
		a.targetRC = rcNotRunning
	} else if r.role == promoted {
		a.targetRC = rcPromoted
	}
	if a.reason == nil {
		a.flags |= actProbe
	}
	if top := r.waitsForProbes(); !a.runnable() && len(top.active) == 0 {
		m.orderAfterAction(a, top, start0(), ordered|unrunnableFirstBlocks)
	}
	return true
}

// waitsForProbes is what must not start before it is known where a primitive is.
func (r *resource) waitsForProbes() *resource {
	if r.top.isClone() {
		return r.top
	}
	return r
}

// startAfterProbes lets resources wait for all of their probes.
func (m *model) startAfterProbes() {
	m.eachPrimitive(func(r *resource) {
		if len(r.with(event(TaskMonitor))) == 0 {
			return
		}
		top := r.waitsForProbes()
		m.order(r, event(TaskMonitor), top, start0(), ordered)
		if top.reloads() {
			m.order(r, event(TaskMonitor), top, event("reload-agent"), ordered)
		}
	})
}

func (m *model) mayProbe(r *resource, n *node) bool {
	switch {
	case n.excludes(r), n.isGuest() && r.runsGuest():
		return false
	case r.launcher != nil && !r.connection, r.removed:
		return false
	}
	if m.stateKnown(r, n) {
		return false
	}
	e := r.allowed.at(n)
	if (r.exclusiveProbes || r.top.exclusiveProbes) && (e == nil || e.probe != probeExclusive) {
		return false
	}
	if e != nil && e.probe == probeNever || e == nil && n.probe == probeNever {
		return false
	}
	return !n.isGuest() || m.guestMayProbe(r, n)
}

// runsGuest tells whether the resource (or something it launches) runs a guest
// node.
func (r *resource) runsGuest() bool {
	return slices.ContainsFunc(r.launches, func(l *resource) bool { return l.connection && l.guest != nil || l.runsGuest() })
}

// guestMayProbe is false while a guest node is not there or about to go.
func (m *model) guestMayProbe(r *resource, n *node) bool {
	l := n.conn.launcher
	if l.role == stopped {
		if l.assigned != nil && !l.known.has(l.assigned) {
			m.order(l, event(TaskMonitor), r.top, start0(), ordered)
		}
		return false
	}
	moving := len(l.active) > 0 && l.assigned != nil && !l.activeOn(l.assigned)
	if n.resetNeeded || n.unclean || l.failed || l.next == stopped || moving {
		m.order(l, stop0(), r.top, start0(), ordered)
		return false
	}
	return true
}
