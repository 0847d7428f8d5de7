package callback

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/render"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/fencing"
	"github.com/holdfast-ha/holdfast/policy"
)

func result(request string) *element {
	return newElement("pacemaker-result", "api-version", "2.25", "request", request)
}

// xml is the status as crm_mon --output-as=xml has it, or as --as-xml does. Agents look through
// it with grep, line by line, so that the order of the attributes counts: galera and redis want
// role, active, orphaned, failed.
func (d display) xml(v snapshot) *element {
	root := result(d.request)
	if d.format == "old-xml" {
		root = newElement("crm_mon", "version", standsFor)
	}
	root.addFilled(d.summaryXML(v.Status))
	placed := *v.Status
	placed.Placement = instancesFor(v.Status, d.asker)
	v.Status = d.narrow(&placed)
	if d.sections["nodes"] {
		root.add(d.nodesXML(v.Status))
	}
	if d.sections["resources"] {
		root.add(d.resourcesXML(v.Status))
	}
	root.addFilled(d.attributesXML(v.Status), d.historyXML(v), failuresXML(v.Status), fencingsXML(v.Status), ticketsXML(v.Status), d.bansXML(v))
	if d.format != "old-xml" {
		root.add(newElement("status", "code", 0, "message", "OK"))
	}
	return root
}

func (d display) summaryXML(st *api.Status) *element {
	summary := newElement("summary")
	add := func(section string, elements ...*element) {
		if d.sections[section] {
			summary.add(elements...)
		}
	}
	dc := newElement("current_dc", "present", st.Cluster.Leader != "")
	if leader := st.Cluster.Leader; leader != "" {
		dc.set("version", st.Version).set("name", leader).set("id", nodeID(st, leader))
	}
	changed := newElement("last_change", "time", clock(cmp.Or(st.Config.At, time.Unix(0, 0))))
	user, origin := author(st)
	disabled, blocked := countInstances(st)
	option := func(names ...string) string {
		return cmp.Or(state.Option(st.Shape, names[0]), state.Option(st.Shape, names[len(names)-1]))
	}
	timeout, _ := fencing.ParseDuration(cmp.Or(option("fencing-timeout", "stonith-timeout"), "60s")) // both were checked when they were set
	delay, _ := fencing.ParseDuration(cmp.Or(option("priority-fencing-delay"), "0s"))
	add("stack", newElement("stack", "type", stack))
	add("dc", dc.set("with_quorum", st.Cluster.Quorum))
	add("times", newElement("last_update", "time", clock(st.Time)), changed.set("user", user).set("client", "crm").set("origin", origin))
	add("counts", newElement("nodes_configured", "number", len(st.Nodes)),
		newElement("resources_configured", "number", len(st.Placement), "disabled", disabled, "blocked", blocked))
	add("options", newElement("cluster_options", "stonith-enabled", st.Options.Fencing,
		"symmetric-cluster", policy.IsTrue(cmp.Or(option("symmetric-cluster"), "true")), "no-quorum-policy", cmp.Or(option("no-quorum-policy"), "stop"),
		"maintenance-mode", st.Options.Maintenance, "stop-all-resources", st.Options.StopAll,
		"stonith-timeout-ms", timeout.Milliseconds(), "priority-fencing-delay-ms", delay.Milliseconds()))
	return summary
}

func (d display) nodesXML(st *api.Status) *element {
	nodes, known := newElement("nodes"), resourcesOf(st)
	for _, n := range st.Nodes {
		e := newElement("node", "name", n.Name, "id", nodeID(st, n.Name), "online", n.Online, "standby", n.Standby, "standby_onfail", n.StandbyOnFail,
			"maintenance", n.Maintenance, "pending", n.Pending, "unclean", n.Unclean, "shutdown", n.Shutdown, "expected_up", n.Online || n.Unclean,
			"is_dc", n.DC, "resources_running", len(n.Resources), "type", map[bool]string{true: "remote", false: "member"}[n.Remote])
		for _, p := range st.Placement {
			if d.options.ByNode && p.Node == n.Name && p.Role != policy.RoleStopped {
				e.add(d.instanceXML(st, known, p))
			}
		}
		nodes.add(e)
	}
	return nodes
}

// resourcesXML has the resources within their groups and clones, and then the removed ones.
func (d display) resourcesXML(st *api.Status) *element {
	t := resourceTree{d, st, resourcesOf(st), map[string][]policy.Placement{}}
	for _, p := range st.Placement {
		if !d.options.ByNode || p.Role == policy.RoleStopped {
			t.left[state.BaseName(p.Resource)] = append(t.left[state.BaseName(p.Resource)], p)
		}
	}
	all := newElement("resources")
	for i := range st.Shape.Resources {
		all.add(t.resource(&st.Shape.Resources[i], "")...)
	}
	for _, name := range slices.Sorted(maps.Keys(t.left)) {
		all.add(t.instances(name, "")...)
	}
	return all
}

// resourceTree sorts the instances into the elements of their resources.
type resourceTree struct {
	display
	st    *api.Status
	known resources
	left  map[string][]policy.Placement // not yet in the tree, by resource
}

// instances takes those of a primitive whose names end with suffix.
func (t resourceTree) instances(id, suffix string) (list []*element) {
	t.left[id] = slices.DeleteFunc(t.left[id], func(p policy.Placement) bool {
		if !strings.HasSuffix(p.Resource, suffix) {
			return false
		}
		list = append(list, t.instanceXML(t.st, t.known, p))
		return true
	})
	return list
}

// resource makes the elements of a resource. suffix is ":0" for one instance of a cloned group.
func (t resourceTree) resource(r *policy.Resource, suffix string) []*element {
	if r.Kind == policy.Primitive {
		return t.instances(r.ID, suffix)
	}
	managed := !t.st.Options.Maintenance && !policy.IsTrue(inherited(t.st.Shape, r.ID, "maintenance")) && policy.IsTrue(cmp.Or(inherited(t.st.Shape, r.ID, "is-managed"), "true"))
	disabled := strings.EqualFold(inherited(t.st.Shape, r.ID, "target-role"), "Stopped")
	e := newElement("group", "id", r.ID+suffix, "number_resources", len(r.Children), "managed", managed, "disabled", disabled)
	if r.Kind != policy.Group {
		failed := slices.ContainsFunc(activeIn(t.st, r), func(p policy.Placement) bool { return p.Failed })
		e = newElement("clone", "id", r.ID, "multi_state", policy.IsTrue(meta(r, "promotable")), "unique", t.known.unique[r.ID],
			"managed", managed, "disabled", disabled, "failed", failed, "failure_ignored", false)
	}
	for i := range r.Children {
		child := &r.Children[i]
		if child.Kind != policy.Group || len(child.Children) == 0 {
			e.add(t.resource(child, suffix)...)
			continue
		}
		for _, p := range slices.Clone(t.left[child.Children[0].ID]) {
			e.add(t.resource(child, strings.TrimPrefix(p.Resource, state.BaseName(p.Resource)))...)
		}
	}
	return new(element).addFilled(e).Children
}

func (d display) instanceXML(st *api.Status, known resources, p policy.Placement) *element {
	base := state.BaseName(p.Resource)
	e := newElement("resource", "id", known.name(p.Resource), "resource_agent", known.agents[base], "role", p.Role)
	if d.asker == "" { // an agent's search for role="Promoted" would match it
		e.optional("target_role", inherited(st.Shape, base, "target-role"))
	}
	running := p.Node != "" && p.Role != policy.RoleStopped
	e.set("active", p.Role != policy.RoleStopped).set("orphaned", p.Orphaned).set("blocked", p.Blocked).set("managed", !p.Unmanaged)
	e.set("failed", p.Failed).set("failure_ignored", false).set("nodes_running_on", digit(running)).optional("pending", underWay[p.Pending])
	if running {
		e.add(newElement("node", "name", p.Node, "id", nodeID(st, p.Node), "cached", true))
	}
	return e
}

func (d display) attributesXML(st *api.Status) *element {
	all := newElement("node_attributes")
	for _, n := range st.Nodes {
		e := newElement("node", "name", n.Name)
		for _, name := range slices.Sorted(maps.Keys(n.Attributes)) {
			e.add(newElement("attribute", "name", name, "value", n.Attributes[name]))
		}
		if d.sections["attributes"] {
			all.addFilled(e)
		}
	}
	return all
}

func (d display) historyXML(v snapshot) *element {
	all := newElement("node_history")
	if !d.sections["failcounts"] && !d.sections["operations"] {
		return all
	}
	for _, n := range v.Nodes {
		node := newElement("node", "name", n.Name)
		for _, h := range d.histories(v, n) {
			e := newElement("resource_history", "id", h.id, "orphan", h.orphan, "migration-threshold", h.threshold)
			if h.failCount > 0 {
				e.set("fail-count", h.failCount).set("last-failure", clock(h.lastFailure))
			}
			for _, op := range h.operations {
				o := newElement("operation_history", "call", op.CallID, "task", taskOf(op), "rc", op.RC, "rc_text", render.ResultText(op.RC))
				if op.IntervalMS > 0 {
					o.set("interval", fmt.Sprint(op.IntervalMS, "ms"))
				}
				o.set("last-rc-change", clock(time.Unix(op.LastChange, 0)))
				e.add(o.set("exec-time", fmt.Sprint(op.ExecMS, "ms")).set("queue-time", fmt.Sprint(op.QueueMS, "ms")))
			}
			node.add(e)
		}
		all.addFilled(node)
	}
	return all
}

func failuresXML(st *api.Status) *element {
	all := newElement("failures")
	for _, f := range st.Failures {
		all.add(newElement("failure", "op_key", fmt.Sprintf("%s_%s_%d", f.Resource, f.Operation, f.Interval), "node", f.Node,
			"exitstatus", render.ResultText(f.RC), "exitreason", f.Reason, "exitcode", f.RC, "call", f.CallID, "status", ending(f.Status),
			"last-rc-change", stamp(f.At), "queued", f.QueueMS, "exec", f.ExecMS, "interval", f.Interval, "task", f.Operation))
	}
	return all
}

func fencingsXML(st *api.Status) *element {
	all := newElement("fence_history")
	event := func(action, target, client, status string) *element {
		e := newElement("fence_event", "action", action, "target", target, "client", cmp.Or(client, stack), "origin", st.Cluster.Leader, "status", status)
		all.add(e)
		return e
	}
	for _, f := range st.Fencing {
		event(f.Action, f.Target, f.Requested, "pending")
	}
	for _, f := range st.FenceLog {
		event(f.Action, f.Target, f.Requested, map[bool]string{true: "success", false: "failed"}[f.OK]).
			set("origin", cmp.Or(f.Executor, st.Cluster.Leader)).optional("exit-reason", f.Error).optional("delegate", f.Executor).set("completed", stamp(f.Ended))
	}
	return all
}

func (d display) bansXML(v snapshot) *element {
	all := newElement("bans")
	for _, l := range d.bans(v) {
		promoted := l.Role == "Promoted" || l.Role == "Master"
		all.add(newElement("ban", "id", l.ID, "resource", l.Resource, "node", l.Node, "weight", scoreNumber(l.Score), "promoted-only", promoted, "master_only", promoted))
	}
	return all
}
