package policy

import (
	"slices"
	"time"
)

func unixTime(t int64) time.Time { return time.Unix(t, 0).UTC() }

// why is the reason that an action was given, if it was given one. That of a
// probe is put into words only now: there are so many of them.
func (m *model) why(a *action) []Reason {
	if a.reason == nil && !a.is(actProbe) {
		return nil
	}
	list := m.reasonSlab.list(1)
	if a.reason != nil {
		list[0] = *a.reason
	} else {
		list[0] = Reason{Rule: "probe", Object: a.rsc.id, Text: m.texts.join("nothing is known about ", a.rsc.id, " on ", a.node.name)}
	}
	return list
}

// reasons lists the deciding rules behind an action.
func (m *model) reasons(a *action) []Reason { return telling(m.decidingRules(a)) }

// telling drops the first reason if another one says it better: which rules
// leave no node, or what the action that is in the way waits for.
func telling(list []Reason) []Reason {
	if len(list) < 2 {
		return list
	}
	head, rest := list[0], list[1:]
	if head.Rule == "no-node" || head.Rule == "blocked-by" && slices.ContainsFunc(rest, func(r Reason) bool { return r.Object == head.Object }) {
		return rest
	}
	return list
}

func (m *model) decidingRules(a *action) (list []Reason) {
	list = m.why(a)
	r := a.rsc
	if r == nil || r.kind != Primitive {
		return list
	}
	defer func() {
		if len(list) == 0 && a.node != nil && a.node.remote && a.node.conn != nil && (a.task == TaskStop || a.task == TaskStart) {
			if start := a.node.conn.newest(start0(), nil); start != nil && start.emitted {
				list = append(list, Reason{Rule: "connection", Object: a.node.name, Text: "node " + a.node.name + " is being reconnected"})
			}
		}
	}()
	switch a.task {
	case TaskStop, TaskDemote:
		if a.is(actMigrationAbort) {
			list = append(list, Reason{Rule: "migration", Object: r.id, Text: "the resource migrated to another node, but was not stopped on this one"})
		}
		list = append(list, m.whyLeaving(r, a.node)...)
		if len(list) == 0 {
			list = append(list, whyRestart(r)...)
		}
		if len(list) == 0 && a.task == TaskDemote && r.askedRole == unpromoted {
			list = append(list, Reason{Rule: "target-role", Object: r.name, Text: "target-role is " + r.meta["target-role"], Pos: r.cfg.Pos})
		}
		if t := r.ticketAgainstPromotion(); len(list) == 0 && a.task == TaskDemote && t != nil {
			list = append(list, t.reason())
		}
		if len(list) == 0 && a.task == TaskDemote && r.next == unpromoted {
			list = append(m.whyDrawnAway(r, a.node), whyAnother(r)...)
		}
		if len(list) == 0 && a.task == TaskStop && len(r.with(opKey{TaskMigrateTo, 0})) == 0 {
			list = append(list, m.whyMoved(r)...)
		}
		if len(list) > 0 {
			list[0] = untilThen(r, list[0])
		}
	case TaskStart, TaskPromote, TaskMigrateTo, TaskMigrateFrom:
		to := a.node
		if a.task == TaskMigrateTo {
			to = r.assigned
		}
		was := r.predecessorOn(to)
		list = append(list, m.whyLeaving(was, was.current())...)
		list = append(list, m.whyHere(r, to)...)
		if len(list) == 0 && a.task == TaskPromote {
			list = append(list, Reason{
				Rule: "promotion", Object: r.id,
				Text: "the promotion scores are highest on " + nodeName(a.node) + " (" + scoreText(r.promo) + ")",
			})
		}
		if len(list) == 0 && (a.task == TaskStart || a.task == TaskMigrateTo) {
			list = append(list, m.whyMoved(r)...)
		}
		if len(list) == 0 && a.task == TaskStart && len(r.active) == 0 && !r.inContainer() {
			name := nodeName(a.node)
			list = m.reasonSlab.list(1)
			list[0] = Reason{
				Rule: "placement", Case: CaseNotRunning, Object: name,
				Text: m.texts.join("no node scores better than ", name, " (", scoreText(r.assignedEntry.score), ")"),
			}
		}
	}
	return list
}

// untilThen words the reason of a stop that is due because another resource has yet to start or to be promoted.
func untilThen(r *resource, why Reason) Reason {
	for own := r; own != nil; own = own.parent {
		if own.id == why.Object {
			return why
		}
	}
	switch why.Case {
	case CasePromote:
		why.Text = "it needs the promoted instance of " + why.Object + ", which is being promoted again"
	case CaseStart:
		why.Text = "it needs " + why.Object + ", which has yet to start"
	}
	return why
}

// predecessorOn is the instance whose place r takes on a node, or else r. Failed instances of an anonymous
// clone that restart where they are may swap their numbers.
func (r *resource) predecessorOn(n *node) *resource {
	was := r
	if n != nil && r.failed && r.top.isClone() && !r.unique && !r.activeOn(n) {
		r.top.primitives(func(p *resource) {
			if p.name == r.name && p.failed && p.activeOn(n) {
				was = p
			}
		})
	}
	return was
}

// Balances says whether this is the reason of a move that only balances the nodes: a
// stickiness would keep the resource where it is.
func (r *Reason) Balances() bool { return r.Case == CaseBalances }

// whyMoved compares the new node of a resource with the one where it is fine.
func (m *model) whyMoved(r *resource) []Reason {
	from, to := r.current(), r.assigned
	if from == nil || to == nil || from == to || r.allowed.at(from) == nil || r.inContainer() {
		return nil
	}
	mine, theirs := r.assignedEntry.score, r.allowed.at(from).score
	if theirs <= -infinity {
		return m.dependentBans(r, from)
	}
	which, text := CaseOutscored, to.name+" scores "+scoreText(mine)+", "+from.name+" "+scoreText(theirs)
	if mine == theirs {
		which, text = CaseBalances, "no preference for "+from.name+": "+to.name+" has the same score, and is less loaded or is listed first"
	}
	return []Reason{{Rule: "placement", Case: which, Object: to.name, Text: text}}
}

// whyAnother says which instance is promoted in the place of an instance.
func whyAnother(r *resource) []Reason {
	var list []Reason
	r.top.primitives(func(p *resource) {
		if p != r && p.name == r.name && p.next == promoted && p.role != promoted {
			list = append(list, Reason{Rule: "promotion", Case: CasePromotedOn, Object: p.id, Node: nodeName(p.assigned), Text: p.id + " is preferred on " + nodeName(p.assigned)})
		}
	})
	return list
}

// whyDrawnAway says what keeps those from a node that must be with a promoted instance. They take the role
// along, whatever its agent's scores are.
func (m *model) whyDrawnAway(r *resource, n *node) []Reason {
	var list []Reason
	for _, c := range m.withThisOf(r.top) {
		if c.priRole != promoted || c.score < infinity || !c.hasInfluence(nil) || len(whyAnother(r)) == 0 {
			continue
		}
		for _, why := range m.dependentBans(c.dependent, n) {
			why.Text = c.dependent.id + " must run on the same node, and " + why.Text
			list = addReason(list, why)
		}
	}
	return list
}

// whyRestart takes over the reason of the start that needs (or prevents) a stop.
func whyRestart(r *resource) []Reason {
	for _, start := range r.with(opKey{TaskStart, 0}) {
		if start.reason != nil && (start.required() || !start.runnable()) {
			return []Reason{*start.reason}
		}
	}
	return nil
}

// whyLeaving says what is wrong with where a resource is.
func (m *model) whyLeaving(r *resource, n *node) []Reason {
	if n == nil || !r.activeOn(n) {
		return nil
	}
	var list []Reason
	switch {
	case n.unclean:
		list = append(list, Reason{Rule: "node-lost", Case: CaseUnclean, Object: n.name, Text: "node " + n.name + " is unclean: " + n.whyUnclean()})
	case n.shutdown:
		list = append(list, Reason{Rule: "shutdown", Object: n.name, Text: "node " + n.name + " is shutting down"})
	case n.pending:
		list = append(list, nodeTroubles(n)...)
	case n.standby && r.assigned != n:
		list = append(list, Reason{Rule: "standby", Object: n.name, Text: "node " + n.name + " is in standby"})
	}
	if why, failed := r.failures[n.index]; failed && r.failed {
		list = append(list, Reason{Rule: "failed", Object: r.id, Text: why, Pos: r.cfg.Pos})
	}
	if r.disabled() && r.assigned == nil {
		list = append(list, Reason{Rule: "target-role", Object: r.name, Text: "target-role is " + r.meta["target-role"], Pos: r.cfg.Pos})
	}
	if r.removed {
		list = append(list, Reason{Rule: "removed", Object: r.id, Text: r.id + " is no longer configured"})
	}
	if e := r.allowed.at(n); r.assigned != n && e != nil && e.score <= -infinity && !n.unclean && !n.standby {
		list = append(list, m.whyBanned(r, n)...)
	}
	return list
}

// whyHere says what speaks for the node of a resource.
func (m *model) whyHere(r *resource, n *node) []Reason {
	var list []Reason
	m.eachLocation(r, func(l *location) {
		if e := l.nodes.at(n); e != nil && e.score > 0 {
			list = append(list, Reason{
				Rule: "location", Case: CasePreferred, Object: l.id, Pos: l.pos,
				Text: "preferred by location " + l.id + " (score " + scoreText(e.score) + ")",
			})
		}
	})
	for x := r; x != nil; x = x.parent {
		for _, c := range x.thisWith {
			if c.score > 0 && c.explicit && c.primary.location() == n {
				list = append(list, Reason{
					Rule: "colocation", Object: c.id, Pos: c.pos,
					Text: "together with " + c.primary.id + " by colocation " + c.id,
				})
			}
		}
	}
	return list
}

// whyBanned says what forbids a node.
func (m *model) whyBanned(r *resource, n *node) []Reason {
	var list, parts []Reason
	m.eachLocation(r, func(l *location) {
		if e := l.nodes.at(n); e != nil && e.score <= -infinity {
			why := Reason{Rule: "location", Object: l.id, Pos: l.pos, Text: "forbidden on " + n.name + " by location " + l.id}
			if l.access {
				why.Rule, why.Text = l.cause().rule, noAccess(l.id)
			}
			list = append(list, why)
		}
	})
	if m.tooOften(r, n) {
		failed := m.failedTooOften(r, n)
		text := failed.name + " failed on " + n.name + " as often as migration-threshold allows"
		if m.fatal(failed, n) {
			text = m.fatalText(failed, n) + ": run 'crm resource cleanup " + failed.name + "' to retry"
		}
		list = append(list, Reason{Rule: "failed-too-often", Object: r.name, Pos: r.cfg.Pos, Text: text})
	}
	for x := r; x != nil; x = x.parent {
		list = append(list, x.placedBy...)
		for _, c := range x.thisWith {
			if c.mandatory() && m.keepsAway(c, r, n) {
				rule, text := m.together(c)
				why := Reason{Rule: rule, Object: c.id, Pos: c.pos, Text: text}
				if homes := m.homes(c); len(homes) == 1 {
					why.Node = homes[0].name
				}
				if !c.explicit {
					parts = append(parts, why)
					continue
				}
				list = append(list, why)
			}
		}
		list = append(list, x.reserved(n)...)
	}
	if len(list) == 0 {
		return parts // one part follows the other: no news if the whole has a reason
	}
	return list
}

func (m *model) eachLocation(r *resource, f func(*location)) {
	for x := r; x != nil; x = x.parent {
		for _, l := range x.locations {
			f(l)
		}
	}
}

// blocked lists what should happen and cannot.
func (m *model) blocked(p *Plan) {
	for _, n := range m.nodes {
		if n.unclean && !m.canFence(n) {
			p.Blocked = append(p.Blocked, Blocked{Node: n.name, Task: m.opt.fencingAction, Reasons: m.whyNotFenced(n)})
		}
	}
	m.eachPrimitive(func(r *resource) {
		switch {
		case r.blocked:
			p.Blocked = append(p.Blocked, Blocked{Resource: r.id, Node: nodeName(r.current()), Task: TaskStop, Reasons: m.whyBlocked(r)})
		case !r.managed || r.removed || r.disabled() && r.assigned == nil:
		case r.assigned != nil:
			m.blockedActions(p, r)
		case !r.spare():
			p.Blocked = append(p.Blocked, Blocked{Resource: r.id, Task: TaskStart, Reasons: m.whyNowhere(r)})
		default:
			m.blockedActions(p, r)
		}
	})
}

// spare tells whether an instance without node is not missed: it is a surplus
// one, or others of its clone run.
func (r *resource) spare() bool {
	return r.top.isClone() && (r.top.placed() || len(r.top.children) > 0 && r.top.children[0] != r && r.top.children[0] != r.parent)
}

func nodeName(n *node) string {
	if n == nil {
		return ""
	}
	return n.name
}

// blockedActions lists the actions of a resource that are needed but
// impossible.
func (m *model) blockedActions(p *Plan, r *resource) {
	for _, a := range r.actions {
		if a.runnable() || a.is(actPseudo) || !r.managed {
			continue
		}
		wanted := a.required() && a.key.interval == 0
		if a.task == TaskStart && a.node != nil && a.node == r.assigned && !r.activeOn(a.node) {
			wanted = true
		}
		if !wanted || a.task == TaskMonitor || a.task == TaskMigrateTo || a.task == TaskMigrateFrom {
			continue
		}
		b := Blocked{Resource: r.id, Node: nodeName(a.node), Task: a.task}
		b.Reasons = append(m.why(a), whyWaiting(a)...)
		if n := a.node; n != nil && (a.task == TaskStop || a.task == TaskDemote) && n.unclean {
			b.Reasons = append(b.Reasons, Reason{Rule: "node-lost", Object: n.name, Text: "node " + n.name + " is unclean and cannot be fenced now"})
			if !m.canFence(n) {
				b.Reasons = append(b.Reasons, m.whyNotFenced(n)[1:]...)
			}
		}
		if len(b.Reasons) == 0 || a.node != nil && a.node.pending {
			b.Reasons = append(b.Reasons, m.whyImpossible(a)...)
		}
		b.Reasons = telling(b.Reasons)
		p.Blocked = append(p.Blocked, b)
	}
}

// whyImpossible is for what nothing but the resource's own state hinders.
func (m *model) whyImpossible(a *action) []Reason {
	if a.node == nil {
		return m.whyNowhere(a.rsc)
	}
	if troubles := nodeTroubles(a.node); len(troubles) > 0 {
		return troubles[:1]
	}
	for rel := a.before; rel != nil; rel = rel.olderBefore {
		f := rel.first
		if f.runnable() || f.node == nil || f.rsc != a.rsc {
			continue
		}
		what := "it cannot be stopped on "
		if f.task == TaskMonitor {
			what = "it is not known yet whether it runs on "
		}
		return append([]Reason{{Rule: "order", Object: a.rsc.id, Text: what + f.node.name}}, m.whyImpossible(f)...)
	}
	return []Reason{{Rule: "order", Object: a.rsc.id, Text: "an action that must precede it cannot run"}}
}

// whyWaiting lists the impossible actions of others that an action waits for,
// oldest relation first.
func whyWaiting(a *action) []Reason {
	var list []Reason
	for rel := a.before; rel != nil; rel = rel.olderBefore {
		f := rel.first
		if rel.asMade&unrunnableFirstBlocks == 0 || f.runnable() || f.rsc == a.rsc {
			continue
		}
		why := Reason{Rule: "order", Text: "waits for " + foldBack(eventTask(f))}
		if f.rsc != nil {
			why.Object = f.rsc.id
			why.Text += " of " + f.rsc.id + ", which is not possible"
		}
		if !slices.Contains(list, why) { // the beginning and the end of a collective's task
			list = append(list, why)
		}
	}
	slices.Reverse(list)
	return list
}

func (m *model) whyNotFenced(n *node) []Reason {
	list := []Reason{{Rule: "node-lost", Object: n.name, Text: n.whyUnclean()}}
	switch {
	case !m.opt.fencing:
		list = append(list, Reason{Rule: "no-fencing", Object: "fencing-enabled", Text: "fencing is disabled"})
	case !m.haveFencer && !m.opt.haveWatchdog:
		list = append(list, Reason{Rule: "no-fencing", Text: "no fencing device is configured"})
	default:
		list = append(list, Reason{Rule: "no-quorum", Object: "no-quorum-policy", Text: "without quorum, only members may be fenced"})
	}
	return list
}

func (m *model) whyBlocked(r *resource) []Reason {
	list := r.whyFrozen()
	for _, n := range r.active {
		if why, ok := r.failures[n.index]; ok {
			list = append(list, Reason{Rule: "failed", Object: r.id, Text: why, Pos: r.cfg.Pos})
		}
	}
	if len(r.active) > 1 {
		list = append(list, Reason{Rule: "multiple-active", Object: r.id, Text: r.id + " is active on several nodes"})
	}
	return list
}

func (m *model) whyNowhere(r *resource) []Reason {
	var list []Reason
	for _, n := range m.nodes {
		if n.remote && r.allowed.at(n) == nil {
			continue
		}
		if troubles := nodeTroubles(n); len(troubles) > 0 {
			list = append(list, troubles[0])
			continue
		}
		if e := r.allowed.at(n); e == nil || e.score < 0 {
			why := m.whyBanned(r, n)
			if len(why) == 0 && r.fenceDevice && n.excludes(r) {
				why = []Reason{{Rule: "structure", Text: "fence devices cannot run on remote nodes"}}
			}
			if len(why) == 0 {
				why = m.tooSmall(r, n)
			}
			if len(why) == 0 {
				why = m.keptStopped(r, n)
			}
			if len(why) == 0 {
				why = []Reason{{Rule: "node", Object: n.name, Text: "not allowed on " + n.name}}
			}
			list = addReason(list, why...)
		}
	}
	return list
}

// keptStopped says which failure keeps a resource from a node: one there for what the node lacks, or
// one that keeps it from running anywhere (on-fail = stop).
func (m *model) keptStopped(r *resource, on *node) []Reason {
	if why := r.failures[on.index]; why != "" && slices.Contains(r.lackedOn, on.index) {
		return []Reason{{Rule: "failed", Object: r.name, Pos: r.cfg.Pos, Text: why}}
	}
	var list []Reason
	for _, n := range m.nodes {
		if why, failed := r.failures[n.index]; failed && !slices.Contains(r.lackedOn, n.index) {
			list = append(list, Reason{
				Rule: "failed", Object: r.name, Pos: r.cfg.Pos,
				Text: why + ", which bans it from all nodes: run 'crm resource cleanup " + r.name + "' to retry",
			})
		}
	}
	return list
}

func (m *model) blockedByLoop(a *action) Blocked {
	b := Blocked{Task: a.task, Node: nodeName(a.node), Reasons: []Reason{{Rule: "loop", Text: "the orderings form a loop"}}}
	if a.rsc != nil {
		b.Resource = a.rsc.id
	}
	return b
}
