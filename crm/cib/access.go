package cib

import (
	"cmp"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/access/rights"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// Alerts and permissions take no part in decisions, so they stand beside the
// policy's configuration, in the words of the configuration language.

// events are what an alert can select. Their elements begin with "select_".
var events = []string{"nodes", "fencing", "resources", "attributes"}

func (in *importer) alerts(parent *element) []config.Alert {
	var out []config.Alert
	for e := range in.only(parent, "alert") {
		a := config.Alert{Name: e.attr("id"), Kind: "script", Path: e.attr("path"), Description: e.attr("description"), Pos: in.pos(e)}
		a.Params, a.Meta = in.flat(e, a.Name, "instance_attributes"), in.flat(e, a.Name, "meta_attributes")
		for _, c := range e.children {
			switch c.name {
			case "select":
				in.selection(&a, c)
			case "recipient":
				a.Recipients = append(a.Recipients, config.Recipient{
					Value: c.attr("value"), Description: c.attr("description"),
					Params: in.flat(c, a.Name, "instance_attributes"), Meta: in.flat(c, a.Name, "meta_attributes"),
				})
			case "instance_attributes", "meta_attributes":
			default:
				in.unknown(c, e)
			}
		}
		out = append(out, a)
	}
	return out
}

func (in *importer) selection(a *config.Alert, e *element) {
	for _, c := range e.children {
		event, ok := strings.CutPrefix(c.name, "select_")
		if !ok || !slices.Contains(events, event) {
			in.unknown(c, e)
			continue
		}
		a.Select = append(a.Select, event)
		for _, attribute := range c.children {
			a.SelectAttributes = append(a.SelectAttributes, attribute.attr("name"))
		}
	}
}

// flat merges the sets of an alert: of a name that occurs several times, the
// first one counts, and rules are not supported there.
func (in *importer) flat(e *element, alert, kind string) map[string]string {
	var out map[string]string
	for _, s := range in.sets(e, kind) {
		if len(s.Rules) > 0 || s.IDRef != "" {
			in.problem(true, s.Pos, alert, "an alert's attribute set with a rule or an id-ref is not supported: the set is left out")
			continue
		}
		for _, p := range s.Pairs {
			if _, taken := out[p.Name]; taken || p.NoValue {
				continue
			}
			if out == nil {
				out = map[string]string{}
			}
			out[p.Name] = p.Value
		}
	}
	return out
}

// acls reads roles and their users and groups. The form of schemas before 2.0, with the
// permissions inside of users, is reported by its elements.
func (in *importer) acls(parent *element) (roles []config.ACLRole, users []config.ACLSubject) {
	for _, e := range parent.children {
		switch e.name {
		case "acl_role":
			roles = append(roles, in.aclRole(e))
		case "acl_target", "acl_group":
			u := config.ACLSubject{Name: e.attr("id"), Group: e.name == "acl_group", Pos: in.pos(e)}
			if name := e.attr("name"); strings.ContainsAny(name, "@\\ $") { // no label can have these
				u.Account = name
			} else if name != "" {
				u.Name = name
			}
			u.Roles = in.references(e, "role")
			users = append(users, u)
		default:
			in.unknown(e, parent)
		}
	}
	return roles, users
}

func (in *importer) aclRole(e *element) config.ACLRole {
	role := config.ACLRole{Name: e.attr("id"), Description: e.attr("description"), Pos: in.pos(e)}
	for p := range in.only(e, "acl_permission") {
		role.Permissions = append(role.Permissions, config.Permission{
			Kind: p.attr("kind"), XPath: p.attr("xpath"), Reference: p.attr("reference"), ObjectType: p.attr("object-type"),
			Attribute: p.attr("attribute"), Description: p.attr("description"),
		})
	}
	return role
}

func (x *exporter) alerts(alerts []config.Alert) []*element {
	var out []*element
	for _, a := range alerts {
		if a.Kind != "script" {
			out = append(out, newElement("!", "text", "alert "+a.Name+": alerts of kind "+a.Kind+" exist in Holdfast only"))
			continue
		}
		e := newElement("alert", "id", x.ids.of(a.Name, ""), "description", a.Description, "path", a.Path)
		e.add(x.flat("meta_attributes", a.Meta, a.Name)...).add(x.flat("instance_attributes", a.Params, a.Name)...)
		if len(a.Select)+len(a.SelectAttributes) > 0 {
			e.add(x.selection(a))
		}
		for _, r := range a.Recipients {
			to := newElement("recipient", "id", x.ids.of("", a.Name+"-recipient"), "description", r.Description)
			to.set("value", r.Value)
			to.add(x.flat("meta_attributes", r.Meta, to.attr("id"))...).add(x.flat("instance_attributes", r.Params, to.attr("id"))...)
			e.add(to)
		}
		out = append(out, e)
	}
	return out
}

func (x *exporter) selection(a config.Alert) *element {
	e := newElement("select")
	for _, event := range events {
		attributes := event == "attributes"
		if !slices.Contains(a.Select, event) && !(attributes && len(a.SelectAttributes) > 0) {
			continue
		}
		c := newElement("select_" + event)
		for _, name := range a.SelectAttributes {
			if attributes {
				c.add(newElement("attribute", "id", x.ids.of("", a.Name+"-attribute-"+name), "name", name))
			}
		}
		e.add(c)
	}
	return e
}

// flat writes values as one set, unless there are none.
func (x *exporter) flat(kind string, values map[string]string, owner string) []*element {
	if len(values) == 0 {
		return nil
	}
	pairs := lists.Map(mapkeys.Sorted(values), func(name string) policy.Pair { return policy.Pair{Name: name, Value: values[name]} })
	return x.sets(kind, []policy.NVSet{{Pairs: pairs}}, owner+"-"+kind)
}

// builtInPrefix begins the names of the roles that stand for the built-in ones.
const builtInPrefix = "holdfast-"

func (x *exporter) acls(d *Document) []*element {
	var out, subjects []*element
	cfg := cmp.Or(d.Config, &policy.Config{})
	defined := map[string]bool{}
	for _, r := range d.Roles {
		defined[r.Name] = true
		out = append(out, x.aclRole(r, rights.Permissions(rights.Operating(r.Operate, cfg), cfg)))
	}
	for _, u := range d.Users {
		name := "acl_target"
		if u.Group {
			name = "acl_group"
		}
		e := newElement(name, "id", u.Name, "name", u.Account)
		for _, r := range u.Roles {
			if builtIn := r; slices.Contains(rights.BuiltIn, r) && !defined[r] {
				if r = builtInPrefix + r; !defined[r] {
					defined[r] = true
					out = append(out, x.aclRole(config.ACLRole{Name: r}, rights.Permissions(rights.Grant{Role: builtIn}, cfg)))
				}
			}
			e.add(newElement("role", "id", r))
		}
		subjects = append(subjects, e)
	}
	return append(out, subjects...)
}

// aclRole writes a role with its own permissions and more.
func (x *exporter) aclRole(r config.ACLRole, more []rights.Permission) *element {
	all := slices.Clone(r.Permissions)
	for _, p := range more {
		all = append(all, config.Permission(p))
	}
	e := newElement("acl_role", "id", r.Name, "description", r.Description)
	for _, p := range all {
		e.add(newElement("acl_permission", "id", x.ids.of("", r.Name+"-"+p.Kind), "kind", p.Kind, "xpath", p.XPath, "reference", p.Reference,
			"object-type", p.ObjectType, "attribute", p.Attribute, "description", p.Description))
	}
	return e
}
