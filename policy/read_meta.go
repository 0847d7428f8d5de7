package policy

import "strings"

func (r *resource) agentContext() *ruleContext {
	c := &ruleContext{}
	if r.kind == Primitive {
		c.hasAgent, c.class, c.provider, c.agent = true, r.cfg.Class, r.cfg.Provider, r.cfg.Type
	}
	return c
}

// readMeta finds the meta-attributes of a resource. The instances of a clone have
// the same, and share the table; those in a bundle get some of their own.
func (m *model) readMeta(r *resource) {
	if r.instance < 0 || r.bundled() {
		r.meta = m.evalMeta(r)
		return
	}
	if r.ops.instanceMeta == nil {
		r.ops.instanceMeta = m.evalMeta(r)
	}
	r.meta = r.ops.instanceMeta
}

// evalMeta builds the table of meta-attributes: first writer wins.
func (m *model) evalMeta(r *resource) map[string]string {
	inherited := 0
	if r.parent != nil {
		inherited = len(r.parent.meta)
	}
	t := make(map[string]string, 4+inherited)
	t["id"] = r.cfg.ID
	set := func(name, value string) {
		if value != "" && value != "#default" {
			t[name] = value
		}
	}
	set("class", r.cfg.Class)
	set("provider", r.cfg.Provider)
	set("type", r.cfg.Type)
	ctx := r.agentContext()
	m.fill(t, metaSets, r.cfg.Meta, "", ctx)
	for p := r.parent; p != nil; p = p.parent {
		explicit := map[string]string{}
		m.fill(explicit, metaSets, p.cfg.Meta, "", ctx)
		fillMissing(t, explicit)
	}
	m.fill(t, metaSets, m.cfg.ResourceDefaults, "", ctx)
	if r.parent != nil {
		fillMissing(t, r.parent.meta)
	}
	return t
}

func fillMissing(to, from map[string]string) {
	for k, v := range from {
		if _, have := to[k]; !have && v != "#default" {
			to[k] = v
		}
	}
}

// readFlags gives the meta-attributes meaning that every resource shares.
func (m *model) readFlags(r *resource) {
	meta := r.meta
	r.priority, _ = m.colours.parseScore(meta["priority"], 0)
	critical, given := meta["critical"]
	r.critical = !given || IsTrue(critical)
	r.notify = IsTrue(meta["notify"])
	if r.kind == Primitive {
		r.connection = strings.EqualFold(r.cfg.Class, "ocf") && strings.EqualFold(r.cfg.Provider, "pacemaker") &&
			strings.EqualFold(r.cfg.Type, "remote")
		r.fenceDevice = strings.EqualFold(r.cfg.Class, "stonith")
		m.haveFencer = m.haveFencer || r.fenceDevice
	}
	migrate, given := meta["allow-migrate"]
	r.migratable = IsTrue(migrate) || !given && r.isRemoteConnection()
	m.readManaged(r)
	m.readUniqueness(r)
	r.onGuest = meta["container-attribute-target"]
	r.multiple = "stop_start"
	for _, v := range []string{"stop_only", "block", "stop_unexpected"} {
		if strings.EqualFold(meta["multiple-active"], v) {
			r.multiple = v
		}
	}
	r.stickiness, _ = m.colours.parseScore(meta["resource-stickiness"], 0)
	r.threshold = infinity
	if v, ok := m.colours.parseScore(meta["migration-threshold"], infinity); ok && v >= 0 {
		r.threshold = v
	}
	m.readRequires(r)
	r.failTimeout, _ = parseInterval(meta["failure-timeout"])
	if r.isRemoteConnection() {
		if v, ok := m.paramsFor(r, nil)["reconnect_interval"]; ok {
			r.reconnect, _ = parseInterval(v)
			r.failTimeout = r.reconnect
		}
	}
	m.readTargetRole(r)
}

func (m *model) readManaged(r *resource) {
	r.managed = true
	if v, ok := r.meta["is-managed"]; ok && !strings.EqualFold(v, "default") {
		r.managed = IsTrue(v)
	}
	if m.opt.maintenance || IsTrue(r.meta["maintenance"]) {
		r.managed, r.maintenance = false, true
	}
}

func (m *model) readUniqueness(r *resource) {
	if r.top.kind != Clone {
		r.unique = true
		return
	}
	if r.top.anonymous {
		r.unique = false // whatever its configuration asks for
	} else if v, ok := r.meta["globally-unique"]; ok {
		r.unique = IsTrue(v)
	} else {
		v, ok := parseInt(r.meta["clone-node-max"])
		r.unique = ok && v > 1
	}
	r.promotable = IsTrue(r.meta["promotable"])
}

// readRequires finds out what must be true before the resource may start.
func (m *model) readRequires(r *resource) {
	v := strings.ToLower(r.meta["requires"])
	switch v {
	case "nothing", "quorum", "fencing", "unfencing":
	default:
		switch {
		case r.fenceDevice, r.connection:
			v = "quorum"
		case m.opt.unfencing:
			v = "unfencing"
		case m.opt.fencing:
			v = "fencing"
		case m.opt.quorumPolicy == "ignore":
			v = "nothing"
		default:
			v = "quorum"
		}
	}
	if v == "unfencing" && (r.fenceDevice || !m.opt.fencing) {
		v = "quorum"
	}
	r.needsQuorum = v == "quorum"
	r.needsFencing = v == "fencing" || v == "unfencing"
	r.needsUnfencing = v == "unfencing"
}

func (m *model) readTargetRole(r *resource) {
	v := r.meta["target-role"]
	r.askedRole = parseRole(v)
	r.next = r.targetRole()
	if v == "" || strings.EqualFold(v, "default") {
		return
	}
	switch want := parseRole(v); {
	case want == unknown:
		m.problem(true, r.name, r.cfg.Pos, "target-role %q is not a role; it is ignored", v)
	case want > started && !r.top.promotable && r.kind == Primitive:
		m.problem(true, r.name, r.cfg.Pos, "target-role %q needs a promotable clone; it is ignored", v)
	}
}

// fixedParams tells whether the parameters are the same on all nodes. Then all
// instances share them.
func (m *model) fixedParams(r *resource) bool {
	if r.ops.params != nil || r.ops.paramsVary {
		return !r.ops.paramsVary
	}
	for p := r; p != nil; p = p.parent {
		r.ops.paramsVary = r.ops.paramsVary || m.hasRules(paramSets, p.cfg.Params)
	}
	if !r.ops.paramsVary {
		r.ops.params = m.evalParams(r, nil)
	}
	return !r.ops.paramsVary
}

// paramsFor evaluates the parameters of a resource on a node (nil: on none).
func (m *model) paramsFor(r *resource, n *node) map[string]string {
	if m.fixedParams(r) {
		return r.ops.params
	}
	index := -1
	if n != nil {
		index = n.index
	}
	t, ok := r.params[index]
	if !ok {
		if r.params == nil {
			r.params = map[int]map[string]string{}
		}
		t = m.evalParams(r, n)
		r.params[index] = t
	}
	return t
}

func (m *model) evalParams(r *resource, n *node) map[string]string {
	ctx := &ruleContext{}
	if n != nil {
		ctx.attrs = n.attrs
	}
	t := map[string]string{}
	for p := r; p != nil; p = p.parent {
		m.fill(t, paramSets, p.cfg.Params, "", ctx)
	}
	return t
}

// attr finds a value in a list of pairs.
func attr(pairs []Pair, name string) string {
	v, _ := attrGiven(pairs, name)
	return v
}

func attrGiven(pairs []Pair, name string) (string, bool) {
	for i := range pairs {
		if pairs[i].Name == name && !pairs[i].NoValue {
			return pairs[i].Value, true
		}
	}
	return "", false
}
