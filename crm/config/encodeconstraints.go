package config

import (
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2/hclsyntax"

	"github.com/holdfast-ha/holdfast/crm/internal/access/rights"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// refText writes a reference with a role or an action.
func refText(name, word string) string {
	if word == "" {
		return nameText(name)
	}
	if bareWord(name) {
		return name + "." + word
	}
	return quoted(name + "." + word)
}

// attributeRef writes node.attr.NAME.
func attributeRef(name string) string {
	if hclsyntax.ValidIdentifier(name) {
		return "node.attr." + name
	}
	return "node.attr[" + quoted(name) + "]"
}

func (w *writer) constraint(c policy.Constraint) {
	switch {
	case c.Location != nil:
		w.location(*c.Location)
	case c.Colocation != nil:
		v := c.Colocation
		w.open("colocation", v.ID)
		w.roleRef("resource", "resource-role", v.Resource, v.ResourceRole, "")
		w.roleRef("with", "with-role", v.With, v.WithRole, v.Resource)
		colocationArguments(v).write(w)
	case c.Order != nil:
		o := c.Order
		w.open("order", o.ID)
		w.actionRef("first", o.First, o.FirstAction, "")
		w.actionRef("then", o.Then, o.ThenAction, o.First)
		orderArguments(o).write(w)
	case c.Ticket != nil:
		t := c.Ticket
		w.open("ticket", t.ID)
		w.arg("ticket", t.Ticket)
		w.roleRef("resource", "resource-role", t.Resource, t.ResourceRole, "")
		ticketArguments(t).write(w)
	default:
		return
	}
	for _, s := range c.Sets() {
		w.resourceSet(s)
	}
	w.close()
}

func (w *writer) location(l policy.Location) {
	w.open("location", l.ID)
	if l.Resource != "" {
		w.raw("resource", w.target(l.Resource, locatable))
	}
	if l.Pattern != "" {
		w.judged("rsc-pattern", l.Pattern, func(d *decoder, s scalar) {
			s.text = strings.TrimPrefix(s.text, "!")
			patternCheck(d, s)
		})
	}
	if l.Node != "" {
		w.raw("node", w.nodeRef(l.Node))
	}
	if l.Score != "" || l.Node != "" {
		w.judged("score", l.Score, kindCheck("score", isScore))
	}
	w.role("role", l.Role)
	locationArguments(&l).write(w)
	w.rules(l.Rules, inLocation)
}

// roleRef writes a reference with its role: behind the name if both are plain,
// else in an argument of its own. other is what the object may not be.
func (w *writer) roleRef(name, roleName, id, role, other string) {
	w.wordRef(name, roleName, id, canonicalRole(role), other, roleWords, asRole)
}

// actionRef does the same for an action.
func (w *writer) actionRef(name, id, action, other string) {
	w.wordRef(name, name+"-action", id, action, other, actions, oneOf(actions...))
}

func (w *writer) wordRef(name, wordName, id, word, other string, words []string, typ argumentType[string]) {
	text := ""
	if id != "" {
		text = w.target(id, placeable)
		if id == other {
			text = literalText(id)
		}
	}
	_, another := w.names.entries[id+"."+word]
	if text == nameText(id) && slices.Contains(words, word) && !another {
		w.raw(name, refText(id, word))
		return
	}
	if text != "" {
		w.raw(name, text)
	}
	typ.write(w, wordName, word)
}

func (w *writer) resourceSet(s policy.ResourceSet) {
	w.open("set")
	if s.IDRef != "" {
		w.raw("id-ref", quoted(s.IDRef))
		w.close()
		return
	}
	w.id(s.ID)
	w.raw("resources", w.targets(s.Resources, placeable))
	setArguments(&s).write(w)
	w.close()
}

func (w *writer) alerts(d *Decoded) {
	for _, a := range d.Alerts {
		w.open("alert", a.Kind, a.Name)
		alertArguments(&a).write(w)
		if a.URL != "" {
			w.raw("url", valueText(a.URL))
		}
		if a.Secret != "" {
			w.raw("secret", valueText(a.Secret))
		}
		selectionArguments(&a).write(w)
		w.flat("params", a.Params, setParams)
		w.flat("meta", a.Meta, setAlertMeta)
		for _, r := range a.Recipients {
			w.open("recipient", r.Value)
			recipientArguments(&r).write(w)
			w.flat("params", r.Params, setParams)
			w.flat("meta", r.Meta, setAlertMeta)
			w.close()
		}
		w.close()
	}
	for _, r := range d.Roles {
		w.open("acl_role", r.Name)
		roleArguments(&r).write(w)
		for _, p := range r.Permissions {
			w.block(permissionArguments(&p), "permission", p.Kind)
		}
		w.close()
	}
	for _, u := range d.Users {
		typ := "acl_user"
		if u.Group {
			typ = "acl_group"
		}
		w.open(typ, u.Name)
		subjectArguments(&u).write(w)
		var names []string
		for _, role := range u.Roles {
			if slices.Contains(rights.BuiltIn, role) {
				names = append(names, role)
			} else {
				names = append(names, w.target(role, []string{"acl role"}))
			}
		}
		w.raw("roles", listOf(names))
		w.close()
	}
}

func (w *writer) flat(typ string, values map[string]string, kind setKind) {
	if len(values) == 0 {
		return
	}
	var pairs []policy.Pair
	for _, name := range mapkeys.Sorted(values) {
		pairs = append(pairs, policy.Pair{Name: name, Value: values[name]})
	}
	w.open(typ)
	w.pairs(pairs, []string{"id", "id-ref", "score"}, kind)
	w.close()
}
