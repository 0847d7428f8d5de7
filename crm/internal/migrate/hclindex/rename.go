package hclindex

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2/hclsyntax"

	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/config/hclformat"
	"github.com/holdfast-ha/holdfast/internal/trait"
)

// referring lists, by block type, the arguments that name objects other than nodes.
var referring = map[string][]string{
	"resource": {"with", "after", "servers"}, "group": {"with", "after"}, "clone": {"with", "after"}, "master": {"with", "after"},
	"job": {"with", "after"}, "file": {"on"}, "location": {"resource"}, "colocation": {"resource", "with"}, "order": {"first", "then"}, "ticket": {"resource"},
	"set": {"resources"}, "spread": {"resources"}, "tag": {"members"}, "level": {"devices"},
	"acl_role": {"operate"}, "acl_user": {"roles"}, "acl_group": {"roles"}, "permission": {"reference"},
}

// suffixes are the roles and actions that may follow a name.
var suffixes = []string{"", ".Started", ".Stopped", ".Promoted", ".Unpromoted", ".Master", ".Slave", ".start", ".stop", ".promote", ".demote"}

// Rename changes the name of an object and the references to it, and leaves the rest
// of the text alone. A reference that an expression computes is not found; decoding
// the result reports it.
func Rename(set config.Set, old, name string) (config.Set, error) {
	if _, _, err := config.Source(set, old); err != nil {
		return set, err
	}
	set = config.NewSet(set.Documents...) // normalized, as the decoder reads it
	attributes := attributesOf(set, old)
	out, found, isJob := set, false, false
	for _, d := range set.Documents {
		entries, err := Of(d.Text)
		if err != nil {
			return set, err
		}
		r := &renamer{old: old, name: name, attributes: attributes, text: d.Text}
		for _, e := range entries {
			if e.Key == old {
				if e.Block.Body.Attributes["for_each"] != nil {
					return set, fmt.Errorf("%q generates several objects with for_each: edit that block", old)
				}
				r.definition(e.Block)
				found, isJob = true, e.Block.Type == "job"
			}
			if e.Top {
				r.references(e.Block)
			}
		}
		text := Apply(d.Text, r.edits)
		if bytes.Equal(config.Format(d.Text), d.Text) {
			text = config.Format(text)
		}
		out = out.With(config.Document{Name: d.Name, Text: text})
	}
	if !found {
		return set, fmt.Errorf("%q is a node and cannot be renamed: a node's name is set when it joins the cluster", old)
	}
	if isJob {
		return config.SetExpression(out, name, "renamed-from", hclformat.Quote(old))
	}
	return out, nil
}

type renamer struct {
	old, name  string
	attributes []string // see attributesOf
	text       []byte
	edits      []Edit
}

func (r *renamer) definition(b *hclsyntax.Block) {
	if len(b.Labels) == 0 {
		r.cloneID(b, r.name)
		return
	}
	r.edits = append(r.edits, Replace(b.LabelRanges[len(b.Labels)-1], hclformat.Quote(r.name)))
	for _, inner := range b.Body.Blocks {
		if (inner.Type == "clone" || inner.Type == "promotable") && inner.Body.Attributes["id"] == nil {
			r.cloneID(inner, r.old+"-clone") // the clone keeps the name that it had by default
		}
	}
}

func (r *renamer) cloneID(b *hclsyntax.Block, name string) {
	if id := b.Body.Attributes["id"]; id != nil {
		r.edits = append(r.edits, Replace(id.Expr.Range(), hclformat.Quote(name)))
		return
	}
	from, to := b.OpenBraceRange.End.Byte, b.CloseBraceRange.Start.Byte
	body := strings.TrimSpace("id = " + hclformat.Quote(name) + "\n    " + strings.TrimSpace(string(r.text[from:to])))
	r.edits = append(r.edits, Edit{from, to, "\n    " + body + "\n  "})
}

func (r *renamer) references(b *hclsyntax.Block) {
	if b.Type == "resource" && strings.TrimPrefix(b.Labels[0], "literal:") == "@"+r.old {
		r.edits = append(r.edits, Replace(b.LabelRanges[0], hclformat.Quote(strings.TrimSuffix(b.Labels[0], r.old)+r.name)))
	}
	for _, argument := range referring[b.Type] {
		if a := b.Body.Attributes[argument]; a != nil {
			r.expression(a.Expr)
		}
	}
	if when := b.Body.Attributes["when"]; when != nil {
		r.condition(when.Expr)
	}
	for _, inner := range b.Body.Blocks {
		r.references(inner)
	}
}

// attributesOf are the node attributes that an agent sets under a resource's name, with %s for that name.
func attributesOf(set config.Set, name string) []string {
	for _, d := range set.Documents {
		entries, _ := Of(d.Text) // Rename tells of the error
		for _, e := range entries {
			if b := e.Block; e.Key == name && b != nil && len(b.Labels) == 2 && trait.Database.Has("holdfast", strings.TrimPrefix(b.Labels[0], "holdfast:")) {
				return []string{"master-%s", "%s-serves", "%s-detached"}
			}
		}
	}
	return []string{"master-%s"}
}

// condition renames those attributes in a rule.
func (r *renamer) condition(e hclsyntax.Expression) {
	for _, v := range e.Variables() {
		for _, pattern := range r.attributes {
			if at := v.SourceRange(); string(at.SliceBytes(r.text)) == "node.attr."+fmt.Sprintf(pattern, r.old) && hclsyntax.ValidIdentifier(r.name) {
				r.edits = append(r.edits, Replace(at, "node.attr."+fmt.Sprintf(pattern, r.name)))
			}
		}
	}
}

func (r *renamer) expression(e hclsyntax.Expression) {
	var inner []hclsyntax.Expression
	switch e := e.(type) {
	case *hclsyntax.TupleConsExpr:
		inner = e.Exprs
	case *hclsyntax.FunctionCallExpr:
		inner = e.Args
	case *hclsyntax.ObjectConsKeyExpr:
		inner = append(inner, e.Wrapped)
	case *hclsyntax.ObjectConsExpr:
		for _, item := range e.Items {
			inner = append(inner, item.KeyExpr)
		}
	}
	for _, part := range inner {
		r.expression(part)
	}
	if suffix, ok := strings.CutPrefix(Word(e), r.old); ok && slices.Contains(suffixes, suffix) {
		text := r.name + suffix
		if _, quoted := e.(*hclsyntax.TemplateExpr); quoted || !hclsyntax.ValidIdentifier(r.name) {
			text = hclformat.Quote(text)
		}
		r.edits = append(r.edits, Replace(e.Range(), text))
	}
}
