package policy

import (
	"fmt"
	"slices"
	"strings"
)

// reason puts a step into words.
func (t *trace) reason(x *traced, s *step) Reason {
	r := Reason{Rule: s.rule, Object: s.object, Pos: s.pos}
	up := s.to > s.from
	switch s.rule {
	case "location":
		r.Text = "location " + s.object + " " + prefers(up, s.to)
	case "health":
		r.Text = "node health (node-health-strategy=" + s.object + ")"
	case "no-access":
		r.Text = noAccess(s.object)
	case "stickiness":
		r.Object, r.Pos, r.Text = x.r.id, x.r.cfg.Pos, "it is running there (resource-stickiness)"
		if x.r.kind == Primitive && len(x.r.active) == 0 {
			r.Text = "the resource is being restarted on this node (resource-stickiness)"
		}
	case "colocation":
		r.Rule, r.Text = t.colocationText(x, s, up)
	case "spread":
		r.Text = "the other members of spread " + s.object + " are on other nodes"
	case "promotion-score":
		r.Text = "promotion score set by its agent"
	case "failed-too-often":
		return t.m.whyTooOften(x.r, s.n)
	case "ticket":
		return t.m.ticket(s.object).reason()
	case "utilization":
		r.Object, r.Text = s.n.name, s.note
	case "resource-discovery":
		r.Text = "resource-discovery=exclusive restricts the resource to other nodes"
	case "clone-max":
		r.Text = fmt.Sprintf("clone-max %d of %s is reached", t.m.byID[s.object].cloneMax, s.object)
	case "instances":
		clone := t.m.byID[s.object] // or a bundle, whose containers belong to no clone
		r.Text = fmt.Sprintf("%s already has an instance there (clone-node-max %d)", s.object, clone.perNode())
		if clone.kind == Bundle {
			r.Text = fmt.Sprintf("%s already has a container there (replicas-per-host %d)", s.object, clone.perNode())
		}
		if e := clone.allowed.at(s.n); e == nil || e.score < 0 {
			r.Text = s.object + " may not run there"
		}
	case "shutdown-lock":
		r.Object = nodeName(x.r.lockNode)
		r.Text = "shutdown-lock pins the resource to " + r.Object + ", which was shut down on purpose"
	case "status":
		return x.whyStatus(s, up)
	default:
		r = x.misplaced()
		if up {
			r.Text = "the resource must run inside this container"
		}
	}
	return r
}

func noAccess(node string) string {
	return "the fence devices of " + node + " have not unfenced the node"
}

// misplaced says why a resource never runs on nodes of some kind.
func (x *traced) misplaced() Reason {
	text := "a resource that starts a guest node cannot run on a guest node"
	switch {
	case x.r.connection:
		text = "connections to remote nodes can run only on full cluster nodes"
	case x.r.fenceDevice:
		text = "fence devices can run only on full cluster nodes"
	case x.r.inContainer():
		text = "the resource runs only inside the containers of its bundle"
	case x.r.inside() != nil:
		text = "the resource runs only inside the container " + x.r.inside().name
	}
	return Reason{Rule: "structure", Text: text}
}

// belongs tells whether the resource could ever run on nodes of this kind.
func (x *traced) belongs(n *node) bool {
	if host := x.r.inside(); host != nil && host != n {
		return false
	}
	return !n.excludes(x.r) && !slices.ContainsFunc(x.steps, func(s step) bool {
		return s.n == n && s.rule == "structure" && s.to <= -infinity
	})
}

// cloneOf is the clone whose instance the primitive is, or is part of.
func (x *traced) cloneOf() *resource {
	for p := x.r.parent; p != nil; p = p.parent {
		if p.isClone() {
			return p
		}
	}
	return x.r
}

func prefers(up bool, to int) string {
	switch {
	case up:
		return "prefers it there"
	case to <= -infinity:
		return "forbids it there"
	}
	return "lowers the resource's score on this node"
}

// The rules of colocations, by what they ask now: what is to be done differs.
const (
	ruleTogether   = "colocation"            // it must be with what runs elsewhere
	ruleWaits      = "colocation-waits"      // it goes with what has no node
	ruleFollower   = "colocation-follower"   // what must be with it may not be there
	rulePreference = "colocation-preference" // they should be together, or apart
)

func (t *trace) colocationText(x *traced, s *step, up bool) (rule, text string) {
	by := "colocation " + s.object
	if strings.HasPrefix(s.object, "#") {
		by = "an implicit colocation"
		if p := x.r.parent; p != nil && p.kind == Group {
			by = "group " + p.name
		}
	}
	switch {
	case s.dependent && t.m.apart(x.r, s):
		return rulePreference, s.with.id + ", which is kept apart from this resource, " + map[bool]string{true: "prefers other nodes", false: "prefers this node"}[up] + ", due to " + by
	case s.dependent && up && s.note != "":
		return rulePreference, s.note + ", which is colocated with this resource through " + s.with.id + ", prefers this node"
	case s.dependent && up:
		return rulePreference, s.with.id + ", which is colocated with this resource, prefers this node, due to " + by
	case s.dependent && s.to <= -infinity:
		return ruleFollower, s.with.id + ", which must run with this resource, may not run on this node, due to " + by
	case s.dependent:
		return rulePreference, s.with.id + ", which is colocated with this resource, prefers other nodes, due to " + by
	}
	for _, c := range t.m.thisWithOf(x.r) {
		if c.id == s.object && c.primary == s.with {
			return t.m.togetherText(c, by)
		}
	}
	return rulePreference, by + " with " + s.with.id
}

// apart says whether the colocation of a step keeps its dependent away from a resource.
func (m *model) apart(r *resource, s *step) bool {
	return slices.ContainsFunc(m.withThisOf(r), func(c *colocation) bool {
		return c.id == s.object && c.dependent == s.with && c.score < 0
	})
}

// togetherText says what a colocation asks of its dependent now, and its name.
func (m *model) togetherText(c *colocation, by string) (rule, text string) {
	rule, text = m.together(c)
	return rule, text + ", by " + by
}

// together says what a colocation asks of its dependent now.
func (m *model) together(c *colocation) (rule, text string) {
	who := c.primary.id
	if c.priRole == promoted {
		who += " promoted"
	}
	verb := "should"
	if c.mandatory() {
		verb = "must"
	}
	if c.score < 0 {
		verb += " not"
	}
	rule = rulePreference
	if c.score >= infinity {
		rule = ruleTogether
	}
	be := " be with "
	if c.attribute != "#uname" {
		be = " have the same " + c.attribute + " as "
	}
	homes := m.homes(c)
	if len(homes) == 0 {
		return ruleWaits, verb + be + who + ", which cannot run on any node"
	}
	names := make([]string, len(homes))
	for i, n := range homes {
		names[i] = n.name
	}
	return rule, verb + be + who + ", which is on " + strings.Join(names, ", ")
}

// homes are the nodes where the primary of a colocation is in the role that
// counts.
func (m *model) homes(c *colocation) []*node {
	var set nodeSet
	c.primary.primitives(func(p *resource) {
		if p.assigned != nil && (c.priRole == unknown || p.roleHolder().next == c.priRole) {
			set.add(p.assigned)
		}
	})
	var list []*node
	for _, n := range m.nodes {
		if set.has(n) {
			list = append(list, n)
		}
	}
	return list
}

// whyStatus says what in the history of a resource changed a score.
func (x *traced) whyStatus(s *step, up bool) Reason {
	r := x.r
	out := Reason{Rule: "failed", Object: r.id, Pos: r.cfg.Pos}
	switch why, failed := r.failures[s.n.index]; {
	case r.removed:
		out.Rule, out.Text, out.Pos = "removed", r.id+" is no longer configured", Pos{}
	case up && r.bundled():
		out.Rule, out.Text = "structure", "the resource must run inside this container"
	case up:
		out.Rule, out.Text = "unmanaged", "the resource is running on this node and is not managed"
	case failed:
		out.Text = why
	case len(r.active) > 1:
		out.Rule, out.Text = "multiple-active", r.id+" is active on several nodes"
	default:
		out.Text = "a recorded failure bans the resource from that node"
	}
	return out
}

// failedTooOften is the instance whose failures forbid a node to a resource.
func (m *model) failedTooOften(r *resource, n *node) *resource {
	failed := r
	r.scope().primitives(func(p *resource) {
		if !m.reachedThreshold(failed, n) && m.reachedThreshold(p, n) {
			failed = p
		}
	})
	return failed
}

// fatal is whether a single failure was enough to forbid a node, whatever the threshold.
func (m *model) fatal(r *resource, n *node) bool {
	return m.failCount(r, n, failCountOptions{effective: true, launched: true}).counted >= infinity
}

// fatalText says what that failure was. With start-failure-is-fatal it is mostly a start.
func (m *model) fatalText(r *resource, n *node) string {
	if h := m.history(n, r.historyName()); h != nil {
		for i := range h.Ops {
			if op := &h.Ops[i]; op.Operation == TaskStart && op.RC != expectedRC(op) {
				return "the start of " + r.name + " failed on " + n.name
			}
		}
	}
	return r.name + " failed on " + n.name + " in a way that bans it from the node (fail count INFINITY)"
}

// whyTooOften says how often it failed, and when that is forgotten.
func (m *model) whyTooOften(r *resource, n *node) Reason {
	failed := m.failedTooOften(r, n)
	f := m.countedFailures(failed, n)
	times := scoreText(f.count) + " times"
	if f.count == 1 {
		times = "once"
	}
	text := fmt.Sprintf("%s failed %s on %s, migration-threshold is %s", failed.name, times, n.name, scoreText(failed.threshold))
	if m.fatal(failed, n) {
		text = m.fatalText(failed, n)
	}
	if f.last > 0 {
		text += ", last at " + unixTime(f.last).Format("2006-01-02 15:04:05 UTC")
	}
	switch {
	case failed.failTimeout > 0 && f.last > 0:
		text += ", expires at " + unixTime(f.last+roundedSeconds(failed.failTimeout)+1).Format("2006-01-02 15:04:05 UTC")
	case m.fatal(failed, n) && m.st.Careful: // the controller tries again what runs nowhere
	default:
		text += ", does not expire (no failure-timeout)"
	}
	return Reason{Rule: "failed-too-often", Object: failed.name, Text: text, Pos: failed.cfg.Pos}
}
