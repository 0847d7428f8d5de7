package config

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/access/secretref"
	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/internal/secretive"
	"github.com/holdfast-ha/holdfast/policy"
)

// argument is one named value of an object, for comparing and for printing.
type argument struct {
	name, value string
	masked      bool
	param       bool // value is as secretref writes it
	content     bool // value is the text of a file
}

// object is one thing of a configuration as a flat list of arguments.
type object struct {
	kind, id string
	pos      policy.Pos
	args     []argument
}

// listing collects objects in a stable order.
type listing struct {
	d   *Decoded
	all []object
}

func (d *Decoded) object(id string) (object, bool) {
	return lists.Find(d.objects(), func(o object) bool { return o.id == id })
}

// objects lists everything in the configuration: first the cluster and its
// nodes, then fencing, resources, constraints, and the rest.
func (d *Decoded) objects() []object {
	l := &listing{d: d}
	l.cluster()
	l.coordination()
	p := cmp.Or(d.Policy, &policy.Config{})
	for _, n := range p.Nodes {
		o := l.add("node", n.ID, n.Pos)
		if n.Name != n.ID {
			o.arg("name", n.Name)
		}
		nodeArguments(&n).list(o, "")
		for _, m := range d.Cluster.Members {
			if m.Name == n.Name {
				o.list("address", m.Addresses)
			}
		}
		l.sets(o, "attributes", n.Attributes)
		l.sets(o, "utilization", n.Utilization)
	}
	l.setObjects("options", "options", p.Options)
	l.setObjects("defaults", "defaults.resource", p.ResourceDefaults)
	l.setObjects("defaults", "defaults.op", p.OpDefaults)
	for _, t := range p.Templates {
		l.resource("template", t, "")
	}
	for _, r := range p.Resources {
		l.resource("", r, "")
	}
	for _, f := range p.FencingLevels {
		o := l.add("fence_topology", f.ID, f.Pos)
		o.arg("target", f.Target)
		o.arg("target-pattern", f.TargetPattern)
		if f.TargetAttribute != "" {
			o.arg("target-attribute", f.TargetAttribute+"="+f.TargetValue)
		}
		o.list("devices", f.Devices)
	}
	for _, c := range p.Constraints {
		l.constraint(c)
	}
	for _, t := range p.Tags {
		l.add("tag", t.ID, t.Pos).list("members", t.Members)
	}
	for _, j := range d.Jobs {
		l.job(j)
	}
	l.fleet()
	if site := d.Cluster.Site; site != nil {
		siteArguments(site).list(l.add("site", site.Name, d.Cluster.SitePos), "")
	}
	l.alerts()
	return l.all
}

// add begins an object; arguments go to the returned pointer before the next.
func (l *listing) add(kind, id string, pos policy.Pos) *object {
	l.all = append(l.all, object{kind: kind, id: id, pos: pos})
	return &l.all[len(l.all)-1]
}

func (o *object) arg(name, value string) {
	if value != "" {
		o.args = append(o.args, argument{name: name, value: value, masked: secretive.Value(value)})
	}
}

// hide adds an argument whose value is never shown.
func (o *object) hide(name, value string) {
	if value != "" {
		o.args = append(o.args, argument{name: name, value: value, masked: true})
	}
}

// param adds a parameter. Its value is masked when somebody said so, when its
// name says so, and when it is an address with a password.
func (l *listing) param(o *object, prefix, name, value string) {
	text, _, _ := secretref.Parse(value)
	masked := l.d.IsMasked(o.id, "params."+name) || secretive.Name(name) || secretive.Value(text)
	if name == "checks" || name == "ask" {
		masked = l.d.IsMasked(o.id, "params."+name) || checkIsSecretive(text)
	}
	o.args = append(o.args, argument{name: prefix + "." + name, value: value, masked: masked, param: true})
}

// unnamedCluster stands for a cluster whose name is not in the text.
const unnamedCluster = "cluster"

func (l *listing) cluster() {
	c := l.d.Cluster
	o := l.add("cluster", cmp.Or(c.Name, unnamedCluster), c.Pos)
	for _, n := range c.Networks {
		v := "port " + strconv.Itoa(n.Port)
		if n.Priority != 0 {
			v += ", priority " + strconv.Itoa(n.Priority)
		}
		o.arg("network."+n.Name, v)
		networkArguments(&n).list(o, "network."+n.Name+".")
	}
	o.arg("quorum", c.Quorum)
	quorumArguments(&c).list(o, "")
	if c.NamesTimeout { // else it depends on the cluster's age
		o.arg("failure-timeout", c.FailureTimeout.String())
	}
	clusterArguments(&c).list(o, "")
	if c.Watchdog != nil {
		o.arg("watchdog", c.Watchdog.Device+", "+c.Watchdog.Timeout.String())
		watchdogArguments(c.Watchdog).list(o, "watchdog.")
	}
}

// setObjects lists options or defaults, whose sets are objects of their own.
func (l *listing) setObjects(kind, id string, sets []policy.NVSet) {
	for i, s := range sets {
		o := l.add(kind, numbered(id, i), s.Pos)
		o.arg("score", s.Score)
		o.arg("id-ref", s.IDRef)
		for _, r := range s.Rules {
			o.arg("rule", ruleText(r))
		}
		for _, p := range s.Pairs {
			o.arg(pairName(p), p.Value)
		}
	}
}

func pairName(p policy.Pair) string {
	if p.Name == "" {
		return "nvpair.id-ref " + p.IDRef
	}
	return p.Name
}

// sets lists the pairs of an object's sets as "meta.priority", and those of a
// second set as "meta[2].priority".
func (l *listing) sets(o *object, kind string, sets []policy.NVSet) {
	for i, s := range sets {
		prefix := kind
		if i > 0 {
			prefix = fmt.Sprintf("%s[%d]", kind, i+1)
		}
		o.arg(prefix+" score", s.Score)
		o.arg(prefix+" id-ref", s.IDRef)
		for _, r := range s.Rules {
			o.arg(prefix+" rule", ruleText(r))
		}
		for _, p := range s.Pairs {
			if strings.HasSuffix(kind, "params") {
				l.param(o, prefix, pairName(p), p.Value)
				continue
			}
			o.args = append(o.args, argument{name: prefix + "." + pairName(p), value: p.Value})
		}
	}
}

func (l *listing) resource(kind string, r policy.Resource, parent string) {
	if kind == "" {
		kind = string(r.Kind)
		if r.Kind == policy.Primitive {
			kind = "resource"
		}
		if r.Class == static.FenceClass {
			kind = "fence"
		}
	}
	o := l.add(kind, r.ID, r.Pos)
	if r.Class != "" {
		o.arg("agent", static.AgentName(r))
	}
	if r.Template != "" {
		o.arg("agent", "@"+r.Template)
	}
	o.arg("in", parent)
	o.arg("description", r.Description)
	children := lists.Map(r.Children, func(c policy.Resource) string { return c.ID })
	o.list("members", children)
	l.bundle(o, r.Bundle)
	l.sets(o, "params", r.Params)
	l.sets(o, "meta", r.Meta)
	l.sets(o, "utilization", r.Utilization)
	o.arg("operations", r.Operations.ID+r.Operations.IDRef)
	for _, op := range r.Operations.List {
		l.op(o, op)
	}
	for _, c := range r.Children {
		l.resource("", c, r.ID)
	}
}

func (l *listing) op(o *object, op policy.Op) {
	if op.Check() != "" {
		l.check(o, op)
		return
	}
	name := "op." + op.Name
	if op.Interval != "" {
		name += "." + op.Interval
	}
	if op.IDRef != "" {
		name += " id-ref " + op.IDRef
	}
	parts := lists.Map(op.Attributes, func(a policy.Pair) string { return a.Name + "=" + a.Value })
	o.args = append(o.args, argument{name: name, value: strings.Join(parts, " ")})
	l.sets(o, name+".params", op.Params)
	l.sets(o, name+".meta", op.Meta)
}

func (l *listing) bundle(o *object, b *policy.BundleSpec) {
	if b == nil {
		return
	}
	o.arg("runtime", b.Runtime)
	for _, p := range b.Container {
		o.arg(b.Runtime+"."+p.Name, p.Value)
	}
	for _, p := range b.Network {
		o.arg("network."+p.Name, p.Value)
	}
	for _, p := range b.PortMappings {
		o.arg("port-mapping", strings.TrimSpace(p.Port+" "+p.InternalPort+" "+p.Range))
	}
	for _, s := range b.Storage {
		o.arg("storage-mapping", s.SourceDir+s.SourceDirRoot+" "+s.TargetDir+" "+s.Options)
	}
}

func (l *listing) alerts() {
	for _, a := range l.d.Alerts {
		o := l.add("alert", a.Name, a.Pos)
		o.arg("kind", a.Kind)
		alertArguments(&a).list(o, "")
		selectionArguments(&a).list(o, "")
		o.hide("url", a.URL) // with most chat services, anyone who knows it may post
		o.hide("secret", a.Secret)
		l.flat(o, "params", a.Params)
		l.flat(o, "meta", a.Meta)
		for _, r := range a.Recipients {
			o.args = append(o.args, argument{name: "recipient", value: r.Value, masked: a.Posts() || secretive.Value(r.Value)})
			recipientArguments(&r).list(o, "recipient.")
			l.flat(o, "recipient.params", r.Params)
			l.flat(o, "recipient.meta", r.Meta)
		}
	}
	for _, r := range l.d.Roles {
		o := l.add("acl_role", r.Name, r.Pos)
		roleArguments(&r).list(o, "")
		for _, p := range r.Permissions {
			subject := p.XPath + p.Reference
			if p.ObjectType != "" {
				subject = "every " + p.ObjectType
			}
			o.arg("permission."+p.Kind, strings.TrimSpace(subject+" "+p.Attribute))
			permissionArguments(&p).list(o, "permission."+p.Kind+".")
		}
	}
	for _, u := range l.d.Users {
		kind := "acl_user"
		if u.Group {
			kind = "acl_group"
		}
		o := l.add(kind, u.Name, u.Pos)
		subjectArguments(&u).list(o, "")
		o.list("roles", u.Roles)
	}
}

func (l *listing) flat(o *object, prefix string, m map[string]string) {
	for _, name := range mapkeys.Sorted(m) {
		if strings.HasSuffix(prefix, "params") {
			l.param(o, prefix, name, m[name])
			continue
		}
		o.args = append(o.args, argument{name: prefix + "." + name, value: m[name]})
	}
}
