package policy

import (
	"slices"
	"strings"
)

// forbidden lists everything that keeps the resource from a node.
func (t *trace) forbidden(x *traced, n *node) []Reason {
	if !x.belongs(n) {
		return []Reason{x.misplaced()}
	}
	m, r := t.m, x.r
	list := addReason(nodeTroubles(n), m.leftOut(r, n)...)
	list = addReason(list, m.ruledOut(r, n)...)
	for i := range x.steps {
		s := &x.steps[i]
		if s.n != n || s.to > -infinity || s.dependent && !n.eligible() || slices.Contains([]string{"stopped", "location", "resource-discovery"}, s.rule) ||
			s.rule == "colocation" && !s.dependent && !strings.HasPrefix(s.object, "#") {
			continue
		}
		if s.rule == "instances" && len(list) > 0 {
			continue // the consequence of what is listed already
		}
		list = addReason(list, t.reason(x, s))
		if s.dependent {
			list = addReason(list, m.dependentBans(s.with, n)...)
		}
	}
	if r.allowed.at(n) == nil && len(list) == 0 {
		list = append(list, Reason{Rule: "node", Object: n.name, Text: "the resource may not run on this kind of node"})
	}
	if len(list) == 0 {
		return nil
	}
	return addReason(list, m.nextObstacles(r, n)...)
}

// ruledOut lists the constraints and failures that forbid a node.
func (m *model) ruledOut(r *resource, n *node) []Reason {
	var list []Reason
	m.eachLocation(r, func(l *location) {
		if e := l.nodes.at(n); e != nil && e.score <= -infinity && l.role == unknown {
			text := "location " + l.id + " forbids it there"
			if l.health {
				text = "node health (node-health-strategy=" + l.id + ")"
			} else if l.access {
				text = noAccess(l.id)
			}
			list = addReason(list, Reason{Rule: l.cause().rule, Object: l.id, Pos: l.pos, Text: text})
		}
	})
	if m.tooOften(r, n) {
		list = addReason(list, m.whyTooOften(r, n))
	}
	if g := r.parent; g != nil && g.kind == Group && g.colocated && g.children[0] == r {
		for _, member := range g.children[1:] {
			list = addReason(list, m.ownBans(member, n)...)
		}
	}
	for _, c := range m.thisWithOf(r) {
		if c.mandatory() && c.explicit && m.keepsAway(c, r, n) {
			rule, text := m.togetherText(c, "colocation "+c.id)
			list = addReason(list, Reason{Rule: rule, Object: c.id, Pos: c.pos, Text: text})
		}
	}
	for _, u := range r.ticketUses() {
		frozen := u.policy == "freeze" && len(r.active) > 0
		if u.role == unknown && !frozen && !u.ticket.held() {
			list = addReason(list, u.ticket.reason())
		}
	}
	return list
}

// nextObstacles are what the decision did not come to, because a node was out of
// the question before: they would be in the way once the rest is gone.
func (m *model) nextObstacles(r *resource, n *node) []Reason {
	var list []Reason
	for _, c := range m.withThisOf(r) {
		if c.score < infinity || !c.explicit {
			continue
		}
		bans := m.dependentBans(c.dependent, n)
		if r.top.isClone() && !c.dependent.isClone() { // it may follow another instance, unless it keeps all away
			bans = slices.DeleteFunc(bans, func(b Reason) bool { return b.Rule == "resource-discovery" })
		}
		list = addReason(list, bans...)
	}
	if clone := r.top; clone.isClone() && r.assigned == nil && len(clone.assignedNodes()) >= clone.cloneMax {
		list = append(list, clone.usedUp())
	}
	return append(list, m.tooSmall(r, n)...)
}

// tooSmall tells whether a node has no room left for a resource and what would
// have to come along.
func (m *model) tooSmall(r *resource, n *node) []Reason {
	if m.opt.placement == "default" {
		return nil
	}
	var need amounts
	for _, x := range m.colocatedSet(r) {
		if x.kind == Primitive && x.assigned != n && (x.top == r.top || !r.top.isClone()) { // others may follow another instance
			for i, u := range x.utilization {
				if u.given {
					need.add(i, u.value)
				}
			}
		}
	}
	if enough(n, need) {
		return nil
	}
	return []Reason{{Rule: "utilization", Object: n.name, Text: m.needText(r, n)}}
}

// keepsAway tells whether a mandatory colocation forbids a node.
func (m *model) keepsAway(c *colocation, r *resource, n *node) bool {
	if c.depRole >= unpromoted && r.top.promotable {
		return false
	}
	return m.isWith(c, r, n) == (c.score < 0)
}

// isWith tells whether a resource would be with the primary of a colocation on a node.
func (m *model) isWith(c *colocation, r *resource, n *node) bool {
	return slices.ContainsFunc(m.homes(c), func(h *node) bool { return m.sameValue(n, r, h, c.primary, c.attribute) })
}

// tooOften tells whether failures of the resource, or of another instance of
// it, forbid a node.
func (m *model) tooOften(r *resource, n *node) bool {
	found := false
	r.scope().primitives(func(p *resource) {
		found = found || !p.clearingScheduled(n) && m.reachedThreshold(p, n)
	})
	return found
}

// dependentBans are the rules that ban a resource's dependents from a node, directly or through their own dependents.
func (m *model) dependentBans(d *resource, n *node) []Reason {
	var list []Reason
	seen := map[*resource]bool{}
	var visit func(d *resource)
	visit = func(d *resource) {
		if seen[d] {
			return
		}
		seen[d] = true
		list = addReason(list, m.ownBans(d, n)...)
		for p := d.parent; p != nil; p = p.parent {
			list = addReason(list, m.ownBans(p, n)...)
		}
		for _, c := range m.withThisOf(d) {
			if c.score >= infinity {
				visit(c.dependent)
			}
		}
	}
	visit(d)
	return list
}

// ownBans are the rules and failures that keep a resource itself from a node.
func (m *model) ownBans(d *resource, n *node) []Reason {
	var list []Reason
	for _, l := range d.locations {
		if e := l.nodes.at(n); e != nil && e.score <= -infinity && l.role == unknown {
			list = addReason(list, Reason{Rule: "location", Object: l.id, Pos: l.pos, Text: "location " + l.id + " forbids " + d.id + " there"})
		}
	}
	list = addReason(list, m.leftOut(d, n)...)
	d.primitives(func(p *resource) {
		if m.tooOften(p, n) {
			list = addReason(list, m.whyTooOften(p, n))
		} else if why := p.failures[n.index]; why != "" && slices.Contains(p.lackedOn, n.index) {
			list = addReason(list, Reason{Rule: "failed", Object: p.id, Pos: p.cfg.Pos, Text: why})
		}
	})
	return list
}

// leftOut says which location a node lacks, where only some nodes are in question.
func (m *model) leftOut(r *resource, n *node) []Reason {
	e := r.allowed.at(n)
	if (r.exclusiveProbes || r.top.exclusiveProbes) && (e == nil || e.probe != probeExclusive) {
		return []Reason{{Rule: "resource-discovery", Object: r.outermost().name, Text: "resource-discovery=exclusive restricts " + r.outermost().name + " to other nodes"}}
	}
	allowed := m.opt.symmetric && n.probe != probeNever || r.connection || r.inContainer()
	m.eachLocation(r, func(l *location) {
		e := l.nodes.at(n)
		allowed = allowed || e != nil && e.score > -infinity
	})
	switch {
	case allowed:
		return nil
	case m.opt.symmetric:
		return []Reason{{Rule: "opt-in", Object: r.outermost().name, Text: "resource-discovery excludes the node, and no location allows " + r.outermost().name + " there"}}
	}
	return []Reason{{Rule: "opt-in", Object: r.outermost().name, Text: "symmetric-cluster is false, and no location allows " + r.outermost().name + " there"}}
}

// ticketUses are the tickets of a resource and of what it is part of.
func (r *resource) ticketUses() []*ticketUse {
	var list []*ticketUse
	for p := r; p != nil; p = p.parent {
		list = append(list, p.tickets...)
	}
	return list
}

// nodeTroubles says what keeps every resource from a node.
func nodeTroubles(n *node) []Reason {
	var list []Reason
	say := func(rule, text string) {
		list = append(list, Reason{Rule: rule, Object: n.name, Text: "node " + n.name + " " + text})
	}
	if n.remote && !n.eligible() && !n.standby && !n.maintenance {
		text := "has no connection"
		if n.unclean {
			text = "is unclean: " + n.whyUnclean()
		} else if n.shutdown {
			text = "is shutting down"
		}
		say("connection", text)
		return list
	}
	switch {
	case n.unclean:
		say("node-lost", "is unclean: "+n.whyUnclean())
	case n.pending:
		say("joining", "has not joined completely yet")
	case !n.online:
		say("offline", "is offline")
	}
	if n.shutdown {
		say("shutdown", "is shutting down")
	}
	if n.standbyOnFail {
		say("standby-on-fail", "is in standby because a resource failed there (on-fail=standby)")
	} else if n.standby && !n.pending {
		say("standby", "is in standby")
	}
	if n.maintenance {
		say("maintenance", "is in maintenance")
	}
	return list
}
