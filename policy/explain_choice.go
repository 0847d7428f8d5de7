package policy

import (
	"fmt"
	"slices"
	"strings"
)

// whyChosen says what decided for the node of a primitive.
func (t *trace) whyChosen(x *traced, n *node) []Reason {
	r := x.r
	if !r.managed {
		return nil // said once, for the whole resource
	}
	if !x.asked {
		return nil
	}
	if r.inContainer() {
		return []Reason{{Rule: "structure", Object: n.name, Text: "it runs in this container"}}
	}
	if clone := x.cloneOf(); clone.isClone() && t.m.everywhere(clone) {
		return []Reason{{Rule: "everywhere", Object: clone.id, Text: clone.id + " already has an instance on every eligible node"}}
	}
	if whole := r.outermost(); whole.kind == Bundle && t.m.everywhere(whole) {
		return []Reason{{Rule: "everywhere", Object: whole.name, Text: whole.name + " already has a container on every eligible node"}}
	}
	var list []Reason
	for i := range x.steps {
		if s := &x.steps[i]; s.n == n && s.to > s.from {
			list = addReason(list, t.reason(x, s))
		}
	}
	rival := t.rival(x, n)
	if rival == nil {
		return append([]Reason{{Rule: "only-node", Object: n.name, Text: n.name + " is the only node that may run it"}}, list...)
	}
	mine, _ := x.total(n)
	theirs, _ := x.total(rival)
	if mine == theirs {
		list = addReason(list, t.tie(x, n, rival))
	}
	return list
}

// everywhere tells whether no node that could run an instance of a clone, or a
// container of a bundle, is without one.
func (m *model) everywhere(clone *resource) bool {
	var homes []*node
	for _, inst := range clone.instances() {
		homes = append(homes, inst.assignedNodes()...)
	}
	return !slices.ContainsFunc(m.nodes, func(n *node) bool {
		return clone.allowed.at(n).usable(n) && !slices.Contains(homes, n)
	})
}

// rival is the best other node that may run the primitive.
func (t *trace) rival(x *traced, n *node) *node {
	for _, c := range t.m.ranked(x.r.allowed, x.r.current()) {
		if c.n != n && c.score >= 0 && len(t.forbidden(x, c.n)) == 0 {
			return c.n
		}
	}
	return nil
}

// tie says what decided between nodes of equal score.
func (t *trace) tie(x *traced, winner, other *node) Reason {
	a, b := x.load[winner.index], x.load[other.index]
	switch {
	case x.r.activeOn(winner):
		return Reason{Rule: "stays", Object: winner.name, Text: "it is already running there, and no node scores better"}
	case t.m.opt.placement == "balanced" && a >= b:
		return Reason{Rule: "capacity", Object: "placement-strategy", Text: winner.name + " has the most free capacity"}
	case a != b && t.m.opt.placement != "minimal":
		return Reason{Rule: "fewest-resources", Object: winner.name, Text: fmt.Sprintf("%s had the fewest resources (%d)", winner.name, a)}
	}
	return Reason{Rule: "first", Object: winner.name, Text: winner.name + " is the first of the nodes with equal scores"}
}

// whyBeaten compares a node with the one that was chosen.
func (t *trace) whyBeaten(x *traced, n *node) []Reason {
	winner := x.r.assigned
	if winner == nil || !x.asked {
		return nil
	}
	if clone := x.cloneOf(); clone.isClone() && len(clone.assignedNodes()) >= clone.cloneMax {
		return []Reason{clone.usedUp()}
	}
	mine, _ := x.total(n)
	theirs, _ := x.total(winner)
	why := Reason{Rule: "score", Object: winner.name, Text: fmt.Sprintf("score %s, %s has %s", scoreText(mine), winner.name, scoreText(theirs))}
	if mine >= theirs {
		why = t.tie(x, winner, n)
		switch why.Rule {
		case "fewest-resources":
			why.Text = fmt.Sprintf("%s had %s, while %s had %d", n.name, countText(x.load[n.index]), winner.name, x.load[winner.index])
		case "stays":
			why.Text = "it is on " + winner.name + " already"
		}
		why.Text = fmt.Sprintf("equal score %s, but %s", scoreText(mine), why.Text)
	}
	if theirs < infinity {
		return append([]Reason{why}, t.m.tooSmall(x.r, n)...)
	}
	why.Rule, why.Object = "must-be-there", winner.name
	return append(append([]Reason{why}, t.equals(x, winner, n)...), t.m.tooSmall(x.r, n)...)
}

// usedUp says that a clone has no instance left.
func (r *resource) usedUp() Reason {
	return Reason{
		Rule: "clone-max", Object: r.id, Pos: r.cfg.Pos,
		Text: fmt.Sprintf("the limit clone-max %d of %s is reached by instances on other nodes", r.cloneMax, r.id),
	}
}

// equals are further nodes that no preference can beat.
func (t *trace) equals(x *traced, winner, n *node) []Reason {
	var list []Reason
	for _, other := range t.m.nodes {
		if score, _ := x.total(other); other != winner && other != n && score >= infinity {
			list = append(list, Reason{Rule: "must-be-there", Object: other.name, Text: other.name + " also has the score INFINITY"})
		}
	}
	return list
}

func countText(n int) string {
	if n == 1 {
		return "1 resource"
	}
	return fmt.Sprintf("%d resources", n)
}

// negative lists what brought a score below zero.
func (x *traced) negative(t *trace, n *node) []Reason {
	var list []Reason
	for i := range x.steps {
		if s := &x.steps[i]; s.n == n && s.to < s.from && s.rule != "stopped" {
			list = addReason(list, t.reason(x, s))
		}
	}
	if t.m.baseScore(n) < 0 {
		list = append(list, Reason{Rule: "node-score", Object: n.name, Text: "the base score of node " + n.name + " is " + scoreText(t.m.baseScore(n))})
	}
	return list
}

// whyStopped says why parts of the resource shall not run at all, or are left
// alone.
func (t *trace) whyStopped() []Reason {
	var list []Reason
	m := t.m
	for _, x := range t.list {
		r := x.r
		if m.opt.stopAll && r.managed {
			list = addReason(list, Reason{Rule: "stop-all", Object: "stop-all-resources", Text: "stop-all-resources is true"})
		}
		if r.disabled() {
			list = addReason(list, disabledReason(r))
		}
		if r.guest != nil && r.guest.shutdownRequested() && r.assigned == nil {
			list = addReason(list, Reason{Rule: "leaving", Object: r.guest.name, Text: "node " + r.guest.name + " is shutting down"})
		}
		if r.removed {
			list = addReason(list, Reason{Rule: "removed", Object: r.id, Text: r.id + " is no longer configured"})
		}
		if !m.quorum && r.needsQuorum && r.assigned == nil {
			list = addReason(list, Reason{Rule: "no-quorum", Object: "no-quorum-policy", Text: "there is no quorum (no-quorum-policy " + m.opt.quorumPolicy + ")"})
		}
		if r.assigned == nil {
			for _, c := range m.thisWithOf(r) {
				if c.score >= infinity && len(m.homes(c)) == 0 {
					list = addReason(list, m.whyDisabled(c.primary)...)
				}
			}
		}
		list = addReason(list, m.whyUnmanaged(r)...)
	}
	return list
}

// whyDisabled says which target roles keep another resource from running.
func (m *model) whyDisabled(r *resource) []Reason {
	if r == nil {
		return nil
	}
	var list []Reason
	r.primitives(func(p *resource) {
		if p.disabled() {
			list = addReason(list, disabledReason(p))
		}
	})
	return list
}

func disabledReason(r *resource) Reason {
	return Reason{Rule: "target-role", Object: r.name, Text: "target-role of " + r.name + " is " + r.meta["target-role"], Pos: r.cfg.Pos}
}

// whyUnmanaged says why the cluster leaves a primitive alone.
func (m *model) whyUnmanaged(r *resource) []Reason {
	switch {
	case r.managed:
		return nil
	case r.blocked:
		return append([]Reason{{Rule: "blocked", Object: r.id, Text: r.id + " is blocked until an operator intervenes"}}, m.whyBlocked(r)...)
	case m.opt.maintenance:
		return []Reason{{Rule: "maintenance-mode", Object: "maintenance-mode", Text: "the cluster is in maintenance"}}
	case slices.ContainsFunc(r.active, func(n *node) bool { return n.maintenance }):
		return nil // its node says so
	case r.maintenance:
		for r.parent != nil && r.parent.maintenance { // it is inherited, and can be ended only there
			r = r.parent
		}
		return []Reason{{Rule: "resource-maintenance", Object: r.name, Text: r.name + " is in maintenance", Pos: r.cfg.Pos}}
	case m.opt.fencing && !m.haveFencer && !m.opt.haveWatchdog:
		return []Reason{{Rule: "no-fencing", Object: "fencing-enabled", Text: "fencing is enabled but no fence device is configured: all resources are unmanaged"}}
	case r.removed:
		return nil
	}
	return []Reason{{Rule: "unmanaged", Object: r.name, Text: r.name + " is not managed (is-managed)", Pos: r.cfg.Pos}}
}

// whyRole says why an instance of a promotable clone is promoted on a node, or
// what keeps it from there.
func (m *model) whyRole(r *resource, n *node) []Reason {
	var list []Reason
	clone, banned := r.top, false
	m.eachLocation(r, func(l *location) {
		if e := l.nodes.at(n); e != nil && l.role == promoted {
			banned = banned || e.score <= -infinity
			text := "location " + l.id + " " + prefers(e.score > 0, e.score) + " in role Promoted (" + signed(e.score) + ")"
			list = addReason(list, Reason{Rule: "promotion-location", Object: l.id, Pos: l.pos, Text: text})
		}
	})
	for _, c := range m.thisWithOf(r) {
		if c.depRole == promoted && c.mandatory() && c.score > 0 && len(m.homes(c)) > 0 && !m.isWith(c, r, n) {
			_, text := m.togetherText(c, "colocation "+c.id)
			list = addReason(list, Reason{Rule: "promotion-colocation", Object: c.id, Pos: c.pos, Text: text + " to be promoted"})
		}
	}
	if t := r.ticketAgainstPromotion(); t != nil {
		list = addReason(list, t.reason())
	}
	barred := banned || slices.ContainsFunc(list, func(r Reason) bool { return r.Rule != "promotion-location" })
	switch score, set := m.promotionScore(r, n); {
	case r.assigned != n:
		return list
	case !set:
		list = append(list, Reason{Rule: "promotion-score", Object: r.id, Text: "its agent set no promotion score on " + n.name})
	default:
		list = append(list, Reason{Rule: "promotion-score", Object: r.id, Text: "promotion score " + scoreText(score) + " set by its agent"})
	}
	if q := m.opt.quorumPolicy; r.next != promoted && !m.quorum && (q == "freeze" || q == "demote") {
		return append(list, Reason{Rule: "no-quorum", Object: "no-quorum-policy", Text: "without quorum nothing is promoted (no-quorum-policy " + q + ")"})
	}
	if r.next != promoted && !barred {
		var where []string
		for _, x := range clone.assignedNodes() {
			clone.primitives(func(p *resource) {
				if p.assigned == x && p.next == promoted && p.name == r.name {
					where = append(where, x.name)
				}
			})
		}
		if len(where) >= max(clone.promotedMax, 1) {
			list = append(list, Reason{Rule: "promoted-max", Object: clone.id, Pos: clone.cfg.Pos, Text: fmt.Sprintf("the limit promoted-max %d is already reached by %s", clone.promotedMax, strings.Join(where, ", "))})
		}
	}
	return list
}
