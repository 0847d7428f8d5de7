package crmsh

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer/model"
	"github.com/holdfast-ha/holdfast/policy"
)

// reserved are the words of a resource block that cannot be parameters there.
var reserved = []string{
	"description", "for_each", "prefers", "avoids", "with", "after", "reaches", "targets", "unit", "id", "params", "meta", "op", "operations",
	"utilization", "clone", "promotable", "check", "rule", "nvpair",
}

// primitive adds a resource, a fence device or a template.
func (l *line) primitive() error {
	if names := l.Valueless(); len(names) > 0 {
		return fmt.Errorf("%q is not understood; %w", names[0], l.usage())
	}
	r := l.Resource
	plugin := r.Type
	for _, remark := range model.ReplacePlugin(r, nil) {
		if r.Type == plugin || strings.Contains(remark.Write, " = ") { // it cannot fence as it is
			return errors.New(remark.Text + " " + strings.Replace(remark.Write, " = ", "=", 1))
		}
		l.notes = append(l.notes, remark.String())
	}
	b := resourceBlock(*r)
	b.optional("description", r.Description)
	b.params(r.Params)
	b.sets("meta", r.Meta)
	b.sets("utilization", r.Utilization)
	shared := newBlock("operations")
	shared.optional("id", r.Operations.ID, "id-ref", r.Operations.IDRef)
	b.inner(shared)
	for _, op := range r.Operations.List {
		b.inner(opBlock(op))
	}
	return l.add(b)
}

// resourceBlock chooses the block for an agent.
func resourceBlock(r policy.Resource) *block {
	kind := "resource"
	if r.Kind == policy.Template {
		kind = "template"
	}
	switch {
	case r.Template != "":
		return newBlock(kind, "@"+r.Template, r.ID)
	case r.Class == model.FenceClass && r.Kind != policy.Template:
		return newBlock("fence", r.Type, r.ID)
	case r.Class == agents.BuiltIn:
		return newBlock(kind, r.Type, r.ID)
	case r.Class == "systemd":
		b := newBlock(kind, "systemd", r.ID)
		if r.Type != "" && !strings.Contains(r.Type, ".") {
			r.Type += ".service"
		}
		b.optional("unit", r.Type)
		return b
	}
	return newBlock(kind, model.Spec(r).String(), r.ID)
}

// params adds parameters: as arguments where that is possible, or else as blocks.
func (b *block) params(sets []policy.NVSet) {
	if len(sets) > 0 && model.Plain(sets[0]) && sets[0].ID == "" {
		var rest policy.NVSet
		for _, p := range sets[0].Pairs {
			if simple(p) && !slices.Contains(reserved, p.Name) {
				b.raw(p.Name, parameter(p.Value))
			} else {
				rest.Pairs = append(rest.Pairs, p)
			}
		}
		sets = append([]policy.NVSet{rest}, sets[1:]...)
	}
	b.sets("params", sets)
}

func opBlock(op policy.Op) *block {
	b := newBlock("op", op.Name)
	b.optional("id", op.ID, "interval", op.Interval)
	for _, p := range op.Attributes {
		b.pair(p)
	}
	b.sets("params", op.Params)
	b.sets("meta", op.Meta)
	return b
}

func (l *line) group() (err error) {
	if l.set, err = config.Group(l.set, l.ID, l.Members); err != nil {
		return err
	}
	b := newBlock("group")
	b.optional("description", l.Resource.Description)
	b.sets("params", l.Resource.Params)
	b.sets("meta", l.Resource.Meta)
	if len(b.lines) == 0 {
		return nil
	}
	return l.insert(l.ID, "\n"+strings.TrimSpace(strings.Join(b.lines, "\n"))+"\n")
}

// clone puts a clone or promotable block into a resource or group.
func (l *line) clone() error {
	b, member, meta := newBlock("clone"), l.Members[0], l.Resource.Meta
	if l.ID != member+"-clone" {
		b.set("id", l.ID)
	}
	b.optional("description", l.Resource.Description)
	if len(meta) > 0 && model.Plain(meta[0]) {
		for _, p := range meta[0].Pairs {
			if p == model.Promotable() {
				b.head = "promotable"
			} else {
				b.pair(p)
			}
		}
		meta = meta[1:]
	}
	b.sets("meta", meta)
	b.sets("params", l.Resource.Params)
	return l.insert(member, b.text())
}

// insert adds text at the end of the block of an object.
func (l *line) insert(id, inner string) error {
	_, text, err := config.Source(l.set, id)
	if err != nil {
		return err
	}
	text = strings.TrimRight(text, " \t\r\n")
	end := strings.LastIndexByte(text, '}')
	if end < 0 {
		return fmt.Errorf("cannot add settings to the block of %q, because it has no closing brace", id)
	}
	head := strings.TrimRight(text[:end], " \t\n")
	if !strings.Contains(text, "\n") { // a block of one line can not hold another one
		open := strings.IndexByte(head, '{')
		head = head[:open+1] + "\n" + strings.TrimSpace(head[open+1:])
	}
	set, err := config.ReplaceBlock(l.set, id, string(config.Format([]byte(head+"\n"+inner+"}\n"))))
	if err != nil {
		return err
	}
	l.set = set
	return nil
}

func (l *line) monitor() error { return l.insert(l.Members[0], opBlock(*l.Op).text()) }

// modgroup is "web add extra before www" or "web remove extra".
func (l *line) modgroup() error {
	w := &l.words
	given := len(*w)
	id, verb, member, where, beside := w.Next(), w.Next(), w.Next(), w.Next(), w.Next()
	if w.More() {
		return fmt.Errorf("%q is not understood; %w", w.Peek(), l.usage())
	}
	var err error
	switch {
	case given < 3:
		return l.usage()
	case verb == "add" && (where == "" || given == 5 && (where == "before" || where == "after")):
		l.set, err = config.AddMember(l.set, id, member, where, beside)
	case verb == "remove" && where == "":
		l.set, l.notes, err = config.RemoveMember(l.set, id, member)
	default:
		return l.usage()
	}
	return err
}

// ungroup is "web", or several groups.
func (l *line) ungroup() error {
	if len(l.words) == 0 {
		return l.usage()
	}
	for _, id := range l.words {
		set, notes, err := config.Ungroup(l.set, id)
		if err != nil {
			return err
		}
		l.set, l.notes = set, append(l.notes, notes...)
	}
	return nil
}
