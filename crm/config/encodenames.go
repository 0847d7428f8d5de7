package config

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"

	"github.com/holdfast-ha/holdfast/crm/config/hclformat"
	"github.com/holdfast-ha/holdfast/crm/internal/access/secretref"
	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/crm/internal/language/syntax"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/policy"
)

// namesOf are the names that a written configuration will have, as the reader
// will see them: what a bare name means, and which nodes there are.
func namesOf(d *Decoded, cfg *policy.Config) namespace {
	n := newNamespace(d.Names.Nodes)
	add := func(id, kind, means string) {
		if _, taken := n.entries[id]; !taken {
			n.entries[id] = entry{name: id, kind: kind, means: means}
		}
	}
	for _, m := range cfg.Nodes {
		n.nodes[m.Name] = hcl.Range{}
	}
	for _, t := range cfg.Templates {
		add(t.ID, "template", t.ID)
	}
	var walk func(r policy.Resource, outer string, top bool)
	walk = func(r policy.Resource, outer string, top bool) {
		kind := string(r.Kind)
		switch {
		case r.Kind == policy.Primitive && top && plainFence(r):
			kind = "fence"
		case r.Kind == policy.Primitive:
			kind = "resource"
			remoteNames(n, r)
		case outer == "" && (r.Kind == policy.Clone || r.Kind == policy.Bundle):
			outer = r.ID
		}
		add(r.ID, kind, cmp.Or(outer, r.ID))
		for _, c := range r.Children {
			walk(c, outer, false)
		}
	}
	for _, r := range cfg.Resources {
		walk(r, "", true)
	}
	for _, c := range cfg.Constraints {
		add(c.ID(), constraintKind(c), c.ID())
	}
	for _, t := range cfg.Tags {
		add(t.ID, "tag", t.ID)
	}
	for _, j := range d.Jobs {
		add(j.Name, "job", j.Name)
	}
	for _, r := range d.Roles {
		add(r.Name, "acl role", r.Name)
	}
	return n
}

// remoteNames enters the nodes that a resource makes, like declareRemote.
func remoteNames(n namespace, r policy.Resource) {
	if agentLabel(r) == "ocf:pacemaker:remote" {
		n.nodes[r.ID] = hcl.Range{}
	}
	for _, s := range r.Meta {
		if i := slices.IndexFunc(s.Pairs, func(p policy.Pair) bool { return p.Name == "remote-node" }); i >= 0 && s.Pairs[i].IDRef == "" {
			n.nodes[s.Pairs[i].Value] = hcl.Range{}
		}
	}
}

func constraintKind(c policy.Constraint) string {
	switch {
	case c.Location != nil:
		return "location"
	case c.Colocation != nil:
		return "colocation"
	case c.Order != nil:
		return "order"
	}
	return "ticket"
}

// fits reports whether a check of the decoder passes.
func fits(check func(*decoder)) bool {
	d := &decoder{report: report{files: map[string]*file{}}, masked: map[string]bool{}}
	check(d)
	return !d.found.HasErrors()
}

// literalText writes a text that is to be kept as it stands.
func literalText(s string) string { return "literal(" + quoted(s) + ")" }

// judged writes an argument, with literal() if the decoder would refuse its value.
func (w *writer) judged(name, value string, check func(*decoder, scalar)) {
	w.raw(name, judgedText(value, check))
}

func judgedText(value string, check func(*decoder, scalar)) string {
	if check != nil && !fits(func(d *decoder) { check(d, scalar{text: value}) }) {
		return literalText(value)
	}
	return plainText(value)
}

// optional is judged unless the value is empty.
func (w *writer) optional(name, value string, check func(*decoder, scalar)) {
	if value != "" {
		w.judged(name, value, check)
	}
}

func kindCheck(name string, kind valueKind) func(*decoder, scalar) {
	return func(d *decoder, s scalar) { d.checkKind(s, name, kind) }
}

// patternCheck is for regular expressions; a leading "!" is taken away before.
func patternCheck(d *decoder, s scalar) {
	if _, err := regexp.CompilePOSIX(s.text); err != nil {
		d.unfit(s, s.rng, syntax.WrongValue, "Wrong pattern", "%s", err)
	}
}

// target writes a reference: bare when a bare name means just this object.
func (w *writer) target(id string, kinds []string) string {
	found, ok := w.names.entries[id]
	if !ok || found.means != id || !slices.Contains(kinds, found.kind) {
		return literalText(id)
	}
	return nameText(id)
}

func (w *writer) targets(ids []string, kinds []string) string {
	return listOf(lists.Map(ids, func(id string) string { return w.target(id, kinds) }))
}

// nodeRef writes the name of a node.
func (w *writer) nodeRef(name string) string {
	if _, ok := w.names.nodes[name]; !ok && len(w.names.nodes) > 0 {
		return literalText(name)
	}
	return nameText(name)
}

// references are all ids that an id-ref in the configuration names.
func references(cfg *policy.Config) map[string]bool {
	return lists.Set(cfg.References())
}

// quoted writes a text as an HCL string, templates escaped.
func quoted(s string) string {
	return hclformat.Quote(strings.ToValidUTF8(s, "\ufffd"))
}

// valueText writes a value as HCL: numbers and booleans bare when they mean
// just that text, a reference to a secret as secret("…"), all else quoted.
func valueText(s string) string {
	text, name, isRef := secretref.Parse(s)
	switch {
	case !isRef:
		return plainText(text)
	case validName(name):
		return secretText(name)
	}
	return quoted(s)
}

func secretText(name string) string { return "secret(" + quoted(name) + ")" }

// plainText is valueText where no secret can stand.
func plainText(s string) string {
	if s == "true" || s == "false" || s == static.Infinity || s == "-"+static.Infinity || plainNumber(s) {
		return s
	}
	return quoted(s)
}

// plainNumber says whether a text is a number that reading and writing keeps:
// no leading zeros or sign "+", no exponent.
func plainNumber(s string) bool {
	body := strings.TrimPrefix(s, "-")
	if body == "" || len(body) > 15 || len(s)-len(body) > 1 || strings.Trim(body, "0123456789") != "" {
		return false
	}
	return body == "0" && s == "0" || body[0] != '0'
}

// nameText writes a reference: bare when it is a word of the language, or two of
// them with a dot between.
func nameText(s string) string {
	first, second, dotted := strings.Cut(s, ".")
	if bareWord(first) && (!dotted || hclsyntax.ValidIdentifier(second)) {
		return s
	}
	return quoted(s)
}

// bareWord says whether a word can begin a reference without quotes.
func bareWord(s string) bool {
	switch s {
	case "null", "true", "false", "for":
		return false
	}
	return hclsyntax.ValidIdentifier(s) && !slices.Contains(reserved, s)
}
