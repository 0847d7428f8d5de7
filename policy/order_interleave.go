package policy

// Interleaved clones follow each other instance by instance: each one waits for
// its partner, the instance of the other clone on the same node.

// interleavedActions tells whether a relation acts between partners.
func (m *model) interleavedActions(f, t *action) bool {
	if f.rsc == nil || t.rsc == nil || f.rsc == t.rsc || !f.rsc.hasInstances() || !t.rsc.hasInstances() {
		return false
	}
	decides := t.rsc
	if t.key.task == TaskStop || t.key.task == TaskDemote {
		decides = f.rsc
	}
	return decides.interleave
}

func (r *resource) hasInstances() bool { return r.kind == Clone || r.kind == Bundle }

// pairing is what an event of one clone means for the instances of another.
type pairing struct {
	version int    // of the model that it was made from
	pairs   []pair // one for each instance that comes after
	single  bool   // all of them are actions of primitives
	related relFlags
}

// pair is an instance with its own action and that of its partner.
type pair struct {
	inst        *resource
	alone       bool // it has no partner
	first, then *action
}

// events are the two ends of a relation.
type events struct{ first, then *action }

// pair finds the partners. The relations come by again and again, and seldom has
// anything moved since.
func (m *model) pair(f, t *action) *pairing {
	if known := m.pairings[events{f, t}]; known != nil && known.version == m.version {
		return known
	}
	instances := t.rsc.instances()
	p := &pairing{version: m.version, pairs: make([]pair, 0, len(instances)), single: true}
	for _, inst := range instances {
		x := pair{inst: inst}
		if partner := m.compatible(inst, f.rsc, f.isDown()); partner != nil {
			x.first, x.then = m.instanceAction(partner, f, false), m.instanceAction(inst, t, true)
			p.single = p.single && partner.kind == Primitive && inst.kind == Primitive
		} else {
			x.alone = true
		}
		p.pairs = append(p.pairs, x)
	}
	m.pairings[events{f, t}] = p
	return p
}

// isDown tells whether an event is the end of going down: then it counts where
// instances are, else where they shall be.
func (a *action) isDown() bool { return a.key.task == "stopped" || a.key.task == "demoted" }

func (m *model) interleave(kind relFlags, f, t *action, scope *node) (cf, ct bool) {
	current := f.isDown()
	if current && !f.rsc.any(func(x *resource) bool { return len(x.active) > 0 }) {
		return false, false // then nobody has a partner
	}
	p := m.pair(f, t)
	all, again := p, p.related&kind != 0
	if again && p.single && kind == ordered {
		return false, false
	}
	for i := 0; i < len(p.pairs); i++ {
		if p.version != m.version {
			p, again = m.pair(f, t), false
		}
		x := &p.pairs[i]
		if x.alone {
			if !current && (kind == unrunnableFirstBlocks || kind == firstImpliesThen) && m.bind(x.inst, nil, nil, true, true) {
				ct = true
			}
			continue
		}
		if x.first == nil || x.then == nil {
			continue
		}
		if !again && m.relate(x.first, x.then, kind) {
			cf, ct = true, true
		}
		if p.single && kind.idle(x.first, x.first.view()) {
			continue
		}
		a, b := m.effect(x.inst, kind, x.first, x.then, m.refreshView(x.first, scope), scope)
		cf, ct = cf || a, ct || b
	}
	if p == all {
		p.related |= kind
	}
	return cf, ct
}

// instanceAction is the action of one instance that an event stands for.
func (m *model) instanceAction(inst *resource, a *action, isThen bool) *action {
	task := eventTask(a)
	r := inst
	if inst.container && inst.replica != nil && inst.replica.child != nil {
		if isThen {
			switch task {
			case TaskPromote, "promoted", TaskDemote, "demoted":
				r = inst.replica.child
			}
		} else if task != TaskStop && task != "stopped" {
			r = inst.replica.child
		}
	}
	if r.kind == Primitive || !isThen && r.kind == Group {
		task = foldBack(task)
	}
	return r.newestTask(task, nil)
}
