package policy

import "strings"

// Attributes of a node that say how far it was let in.
const (
	// AttrUnfenced is when it was unfenced, in Unix seconds; "" or "0": it has to be.
	AttrUnfenced = "#node-unfenced"
	// AttrUnfencingKnown says that the caller removes [AttrUnfenced] when a fence device has changed. Otherwise the engine
	// compares the parameters that the devices were started with, and asks for unfencing until they are restarted.
	AttrUnfencingKnown = "#unfencing-known"
	// AttrUnfencedBefore says that a node that has to be unfenced had access earlier in
	// this boot.
	AttrUnfencedBefore = "#unfenced-before"
	// AttrUnfencingFailed says that a node's fence devices refused it access. They are
	// asked again, whether anything needs that or not.
	AttrUnfencingFailed = "#unfencing-failed"
)

// unfenceAction finds or creates the action that lets a node access what
// fencing takes away. It becomes required if asked for, or if a device's
// definition changed since it was done.
func (m *model) unfenceAction(n *node, why string, required bool, because *action) *action {
	key := "stonith-" + n.name + "-" + TaskOn
	known := m.clusterActs[key] != nil
	a := m.fenceAction(n, TaskOn)
	if !known {
		m.eachPrimitive(func(r *resource) {
			if !required && m.unfences(r) && m.unfencingOutdated(r, n) {
				required, why = true, "the parameters of "+r.id+" changed"
			}
		})
	}
	if required && n.clean() && !n.shutdown {
		a.flags &^= actOptional
		a.setReason(Reason{Rule: "unfencing", Object: n.name, Text: why}, false)
	}
	return a
}

// unfences tells whether a device takes part in unfencing.
func (m *model) unfences(r *resource) bool {
	return r.meta["provides"] == "unfencing" || r.fenceDevice && r.needsUnfencing
}

const secretFenceParams = " passwd password user "

// unfencingOutdated tells whether a node was unfenced with other parameters.
func (m *model) unfencingOutdated(r *resource, n *node) bool {
	all, recorded := n.attrs["#digests-all"]
	if !recorded {
		return false
	}
	params := map[string]string{}
	fillMissing(params, m.paramsFor(r, n))
	dropInternal(params, false)
	agent := r.id + ":" + r.cfg.Type + ":"
	if strings.Contains(all, agent+parameterDigest(params)) {
		return false
	}
	for name := range strings.FieldsSeq(secretFenceParams) {
		delete(params, name)
	}
	return !strings.Contains(n.attrs["#digests-secure"], agent+parameterDigest(params))
}

// orderAfterUnfencing makes what needs an unfenced node wait for that.
func (m *model) orderAfterUnfencing(r *resource, n *node, a *action, flags relFlags) {
	if n == nil || !r.needsUnfencing && !(r.fenceDevice && m.opt.unfencing) || n.remote && !n.isRemoteNode() {
		return
	}
	on := m.unfenceAction(n, "", false, a)
	m.orderActions(on, a, flags)
	if v := n.attrs[AttrUnfenced]; v == "" || v == "0" {
		m.unfenceAction(n, "required by "+r.id+" "+a.task, true, a)
	}
}

// refusedAccess tells whether a node's fence devices do not let it in.
func (n *node) refusedAccess() bool { return n.attrs[AttrUnfencingFailed] == "true" }

// awaitsUnfencing reports whether the caller knows that a node has to be unfenced.
func (n *node) awaitsUnfencing() bool {
	v := n.attrs[AttrUnfenced]
	return n.attrs[AttrUnfencingKnown] == "true" && (v == "" || v == "0")
}

// getsNoAccess reports whether a node has to be unfenced and cannot be: its devices refuse, or a resource that must stop
// first is not allowed or not able to stop.
func (m *model) getsNoAccess(n *node) bool {
	if n.refusedAccess() {
		return true
	}
	if !n.awaitsUnfencing() {
		return false
	}
	stays := false
	m.eachPrimitive(func(r *resource) { stays = stays || r.needsUnfencing && !r.managed && r.runsOn.has(n) })
	return stays
}

// applyRefusedAccess keeps what needs access away from nodes that do not get any: it
// would wait there for ever, and other nodes may have it.
func (m *model) applyRefusedAccess() {
	for _, n := range m.nodes {
		if !m.getsNoAccess(n) {
			continue
		}
		for _, r := range m.resources {
			needs := false
			r.primitives(func(p *resource) { needs = needs || p.needsUnfencing && !p.fenceDevice })
			if needs {
				l := &location{id: n.name, rsc: r, access: true}
				l.nodes.put(n, entry{score: -infinity})
				m.locations = append(m.locations, l)
			}
		}
	}
}

// retryUnfencing asks for access where that was refused.
func (m *model) retryUnfencing() {
	for _, n := range m.nodes {
		if n.refusedAccess() && m.opt.unfencing {
			m.unfenceAction(n, "its fence devices failed to unfence it earlier", true, nil)
		}
	}
}

// probedFirst reports whether a node is probed before it is unfenced. Resources that need access may already run there,
// if the node had access earlier in this boot, or if none was needed when they started. Also, one node without access
// must not block starts on the others for lack of its probes.
func (m *model) probedFirst(n *node) bool {
	if !n.awaitsUnfencing() {
		return false
	}
	first := n.attrs[AttrUnfencedBefore] == "true" || n.refusedAccess()
	m.eachPrimitive(func(r *resource) { first = first || r.needsUnfencing && r.known.has(n) })
	return first
}

// orderProbeAndUnfencing lets a probe wait until its node has access, for an agent may
// need that to find anything.
//
// Invariant: where something may run already, the node gets access when all of it is
// known and stopped. So the probe comes first, and by what access is left.
func (m *model) orderProbeAndUnfencing(r *resource, n *node, probe *action) {
	if !n.probedFirst {
		m.orderAfterUnfencing(r, n, probe, ordered)
		return
	}
	if r.needsUnfencing {
		m.orderActions(probe, m.unfenceAction(n, "", false, probe), ordered)
	}
}

// triggerUnfencing unfences nodes anew after the definition of a fence device
// changed.
func (m *model) triggerUnfencing(r *resource, n *node, why string) {
	if !m.opt.unfencing || !r.fenceDevice || n.attrs[AttrUnfencingKnown] == "true" {
		return
	}
	if n.clean() && !n.shutdown {
		m.unfenceAction(n, why, true, nil)
		return
	}
	for _, o := range m.allowedNodes(r) {
		if o.clean() && !o.shutdown {
			m.unfenceAction(o, why, true, nil)
		}
	}
}
