package policy

import (
	"cmp"
	"slices"
)

// checkDefinitions looks for operations whose definition has changed since they
// ran, and for history of resources that are gone.
func (m *model) checkDefinitions() {
	var known []*resource
	for _, n := range m.nodes {
		if !n.maintenance && !n.eligible() || n.state == nil || !n.historyRead {
			continue
		}
		for i := range n.state.History {
			h := &n.state.History[i]
			if len(h.Ops) == 0 {
				continue
			}
			if r := n.owners[i]; len(m.byHistory) == 0 && r.sameEverywhere() {
				m.checkDefinition(r, n, h)
				continue
			}
			known = m.knownAs(known[:0], h.ID)
			for _, r := range known {
				m.checkDefinition(r, n, h)
			}
		}
	}
}

// knownAs adds the primitives that a history name means to a list.
func (m *model) knownAs(list []*resource, id string) []*resource {
	if r := m.byID[id]; r != nil && r.kind == Primitive {
		list = append(list, r)
	}
	for _, r := range m.byHistory[id] {
		if r.id != id {
			list = append(list, r)
		}
	}
	for _, r := range m.removed {
		if r.id == id && m.byID[id] != r {
			list = append(list, r)
		}
	}
	return list
}

func (m *model) checkDefinition(r *resource, n *node, h *ResourceHistory) {
	if r.removed {
		if !(r.top.isClone() && !r.top.unique) {
			m.cleanUp(r, n)
		}
		return
	}
	sameAgent := h.Class == r.cfg.Class && h.Type == r.cfg.Type && h.Provider == r.cfg.Provider
	if !r.activeOn(n) {
		if !sameAgent {
			m.cleanUp(r, n)
			m.triggerUnfencing(r, n, "the definition of "+r.id+" changed")
		}
		return
	}
	if !sameAgent {
		m.triggerUnfencing(r, n, "the definition of "+r.id+" changed")
		a := m.create(r, TaskStop, 0, n, false)
		a.setReason(Reason{Rule: "definition-changed", Object: r.name, Text: "its definition changed", Pos: r.cfg.Pos}, true)
		r.startPending = true
		m.cleanUp(r, n)
	}
	ops := m.sortOps(h)
	start, stop := activeOps(ops)
	if start < stop {
		return
	}
	ops = ops[max(start, 0):]
	for i, o := range ops {
		if !o.Ended && !m.keepsMonitor(r, n, ops, i) {
			m.checkOperation(r, n, o)
		}
	}
	if h.Reload && !r.reloading {
		r.filesChanged = true
		m.reload(r, n, Reason{Rule: "files-changed", Object: r.name, Text: "its files changed"})
	}
}

// keepsMonitor says whether the record of an unmanaged resource's monitor is no reason to order that monitor again.
// ops begin with the start. The resource is not restarted, so a monitor with new parameters would look for
// something else than what runs. Nor are its failures cleared, so an old one would differ at every decision.
func (m *model) keepsMonitor(r *resource, n *node, ops []*OpRecord, i int) bool {
	o := ops[i]
	if !m.st.Careful || r.managed || r.maintenance || n.maintenance || o.IntervalMS == 0 || m.findOp(r, o.Operation, o.IntervalMS, false) == nil {
		return false
	}
	if slices.ContainsFunc(ops[i+1:], func(later *OpRecord) bool {
		return later.Operation == o.Operation && later.IntervalMS == o.IntervalMS && later.CallID > o.CallID
	}) {
		return true
	}
	if i == 0 || r.failed || ops[0].Digest == RestartAsked || m.addressUnknown(r) {
		return false
	}
	start := *ops[0]
	start.Operation = cmp.Or(start.DigestsOf, start.Operation)
	d := m.compareDigests(r, n, &start)
	return d == digestChanged || d == digestRestart
}

// RestartAsked is the digest of an operation whose resource shall be stopped and started
// though nothing about it has changed.
const RestartAsked = "restart"

func (m *model) checkOperation(r *resource, n *node, o *OpRecord) {
	if o.Digest == RestartAsked {
		m.create(r, TaskStart, 0, nil, false).setReason(Reason{Rule: "restart", Object: r.name, Text: "a restart was requested"}, true)
		return
	}
	if o.IntervalMS > 0 && (r.maintenance || n.maintenance) {
		m.cancelChanged(r, n, o)
		return
	}
	// A watch's remark on a healthy resource has only the digest of the start, and would turn a reload into a restart.
	if o.Operation == TaskNoticed && (o.Status == OpDone && o.RC == o.ExpectedRC || o.Degraded()) {
		return
	}
	if o.DigestsOf != "" {
		earlier := *o
		earlier.Operation = o.DigestsOf
		o = &earlier
	}
	switch o.Operation {
	case TaskMonitor, TaskStart, TaskPromote, TaskMigrateFrom:
	default:
		if o.IntervalMS == 0 {
			return
		}
	}
	if m.addressUnknown(r) {
		m.deferred = append(m.deferred, func() { m.checkParameters(r, n, o) })
		return
	}
	m.checkParameters(r, n, o)
}

// cancelChanged ends a recurring operation that is no longer wanted.
func (m *model) cancelChanged(r *resource, n *node, o *OpRecord) {
	a := m.cancel(r, opKey{o.Operation, o.IntervalMS}, n)
	why := "the operation is no longer configured"
	if r.maintenance || n.maintenance {
		why = "maintenance mode"
	}
	a.setReason(Reason{Rule: "cancelled", Object: r.id, Text: why}, true)
	m.orderBeforeAction(r, stop0(), a, ordered)
}

// checkParameters compares one entry with the configuration.
func (m *model) checkParameters(r *resource, n *node, o *OpRecord) {
	key := opKey{o.Operation, o.IntervalMS}
	changed := false
	if o.IntervalMS > 0 && m.findOp(r, key.task, key.interval, false) == nil {
		changed = true
		if m.opt.cancelRemoved {
			m.cancelChanged(r, n, o)
		}
	} else {
		changed = m.reactToChange(r, n, o, key)
	}
	if changed && m.failCount(r, n, failCountOptions{effective: true}).count != 0 {
		m.clearFailCount(r, n, "action definition changed")
	}
}

// reactToChange reschedules, reloads or restarts what has other parameters now.
func (m *model) reactToChange(r *resource, n *node, o *OpRecord, key opKey) bool {
	result := m.compareDigests(r, n, o)
	if result == digestSame || m.onlySecretsChanged(r, n, o) {
		return false
	}
	switch {
	case result == digestRestart:
		m.forceRestart(r, n, key)
	case o.IntervalMS > 0:
		m.triggerUnfencing(r, n, "the parameters of "+r.id+" changed")
		m.create(r, key.task, key.interval, n, true).flags |= actReschedule
	case o.RestartDigest != "":
		m.triggerUnfencing(r, n, "the parameters of "+r.id+" changed")
		m.reload(r, n, Reason{Rule: "definition-changed", Object: r.name, Text: "its definition changed", Pos: r.cfg.Pos})
	default:
		m.forceRestart(r, n, key)
	}
	return true
}

// forceRestart makes the action required that starts the resource anew.
func (m *model) forceRestart(r *resource, n *node, key opKey) {
	if key.interval == 0 && key.task != TaskStart {
		switch key.task {
		case TaskMonitor, TaskMigrateFrom, TaskPromote:
			key.task = TaskStart
		}
	}
	a := m.create(r, key.task, key.interval, nil, false)
	a.setReason(Reason{Rule: "definition-changed", Object: r.name, Text: "its definition changed", Pos: r.cfg.Pos}, true)
	m.triggerUnfencing(r, n, "the parameters of "+r.id+" changed")
}

// reload lets the agent take over changed parameters while it runs.
func (m *model) reload(r *resource, n *node, why Reason) {
	if !r.managed || r.failed {
		return
	}
	if r.startPending {
		m.create(r, TaskStop, 0, n, false)
		return
	}
	r.reloading = true
	a := m.create(r, "reload-agent", 0, n, false)
	a.setReason(why, false)
	m.orderAfterAction(a, r, stop0(), ordered|thenCancelsFirst)
	m.orderAfterAction(a, r, demote0(), ordered|thenCancelsFirst)
}

// reloads tells whether the resource may take over parameters while it runs. That
// is known before actions are created, and mostly there is nothing to order.
func (r *resource) reloads() bool { return len(r.with(event("reload-agent"))) > 0 }

// cleanUp makes a node forget a resource.
func (m *model) cleanUp(r *resource, n *node) {
	if r.failed || !n.clean() {
		return
	}
	a := m.create(r, TaskDelete, 0, n, false)
	a.flags &^= actOptional
	a.setReason(Reason{Rule: "removed", Object: r.id, Text: "the history is out of date"}, false)
	m.order(r, stop0(), r, event(TaskDelete), ordered)
	m.order(r, event(TaskDelete), r, start0(), ordered)
}
