package config

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2/hclsyntax"
)

// CommandDocument is the document to which commands add blocks. They cannot go into a user's document,
// since the next apply of that file would replace it.
const CommandDocument = "configure.hcl"

// AddBlock adds one or several top-level blocks, given as HCL text, to the end
// of a document. An empty name means [CommandDocument].
func AddBlock(set Set, document, text string) (Set, error) {
	body, err := parseText("new block", []byte(text))
	if err != nil {
		return set, err
	}
	if len(body.Blocks) == 0 || len(body.Attributes) > 0 {
		return set, fmt.Errorf("a block is needed, such as resource \"vip\" \"web_ip\" { … }")
	}
	if _, err := open(set); err != nil {
		return set, err
	}
	document = cmp.Or(document, CommandDocument)
	old, _ := set.Document(document)
	out := bytes.TrimRight(old.Text, " \t\r\n")
	if len(out) > 0 {
		out = append(slices.Clone(out), "\n\n"...)
	}
	tidyText := bytes.TrimRight(Format([]byte(text)), "\n")
	return set.With(Document{Name: document, Text: append(append(out, tidyText...), '\n')}), nil
}

// Source is the text of the block that defines an object, as it stands in the
// document of that name. For the clone that a sub-block makes, it is the
// resource's block.
func Source(set Set, id string) (document, text string, err error) {
	_, at, err := openAt(set, id)
	if err != nil {
		return "", "", err
	}
	from, to := wholeLines(at.doc.text, at.block.Range())
	return at.doc.name, string(at.doc.text[from:to]), nil
}

// ReplaceBlock puts a new text in place of the block that defines an object.
func ReplaceBlock(set Set, id, text string) (Set, error) {
	body, err := parseText("new block", []byte(text))
	if err != nil {
		return set, err
	}
	if len(body.Blocks) != 1 || len(body.Attributes) > 0 {
		return set, fmt.Errorf("exactly one block is needed in place of %q", id)
	}
	s, at, err := openAt(set, id)
	if err != nil {
		return set, err
	}
	from, to := wholeLines(at.doc.text, at.block.Range())
	if !bytes.ContainsAny(at.doc.text[from:to], "\n") && to < len(at.doc.text) {
		return s.splice(at.doc, from, to, strings.TrimSpace(text)), nil
	}
	indent := indentAt(at.doc.text, at.block.TypeRange.Start.Byte)
	lines := strings.TrimSpace(text)
	if own := indentAt([]byte(text), strings.Index(text, lines)); own != indent { // else it stands as Source gave it
		lines = strings.ReplaceAll(lines, "\n", "\n"+indent)
	}
	return s.splice(at.doc, from, to, indent+lines+"\n"), nil
}

// Group makes a group of resources that stand by themselves so far, moving
// their blocks into it, in the given order.
func Group(set Set, id string, members []string) (Set, error) {
	if len(members) == 0 {
		return set, fmt.Errorf("the group %q needs at least one resource", id)
	}
	var inner strings.Builder
	document := ""
	for _, m := range members {
		s, at, err := openAt(set, m)
		if err != nil {
			return set, err
		}
		switch {
		case at.block.Type != "resource" || at.wrapper != nil:
			return set, fmt.Errorf("%q is %s; a group can contain only resources", m, article(at.block.Type))
		case len(at.outer) > 0:
			return set, fmt.Errorf("%q is already inside %s", m, blockTitle(at.outer[len(at.outer)-1]))
		case wrapperOf(at.block) != nil:
			return set, fmt.Errorf("%q is a clone; clone the group instead", m)
		}
		document = cmp.Or(document, at.doc.name)
		from, to := wholeLines(at.doc.text, at.block.Range())
		inner.Write(at.doc.text[from:to])
		inner.WriteByte('\n')
		set = s.splice(at.doc, from, to, "")
	}
	return AddBlock(set, document, fmt.Sprintf("group %s {\n%s}\n", quoted(id), inner.String()))
}

// DeleteObject deletes an object, the constraints about it, and its entries in lists and tags.
// It lists what else was touched, in sentences.
func DeleteObject(set Set, id string) (Set, []string, error) {
	s, err := open(set)
	if err != nil {
		return set, nil, err
	}
	at, err := s.find(id)
	if err != nil {
		if sugar, ok := s.sugarOf(id); ok {
			out, err := sugar()
			return out, nil, err
		}
		return set, nil, err
	}
	if len(at.outer) > 0 && countResources(at.outer[len(at.outer)-1]) == 1 {
		return set, nil, fmt.Errorf("%q is the only member of %s: delete the enclosing block instead", id, blockTitle(at.outer[len(at.outer)-1]))
	}
	gone := declaredBy(at.block)
	from, to := wholeLines(at.doc.text, at.block.Range())
	if at.wrapper != nil {
		gone = map[string]bool{id: true}
		if at.wrapper.Type == "promotable" { // the resource stays, and has no such roles
			for _, what := range []string{"Promoted", "Unpromoted", "Master", "Slave", "promote", "demote"} {
				gone[at.block.Labels[len(at.block.Labels)-1]+"."+what] = true
			}
		}
		from, to = wholeLines(at.doc.text, at.wrapper.Range())
	}
	if at.wrapper == nil {
		noteResults(at.block, gone)
	}
	if at.block.Type == "node" {
		gone = map[string]bool{nodeMark + id: true}
	}
	set = s.splice(at.doc, from, to, "")
	return dropReferences(set, gone)
}

func countResources(b *hclsyntax.Block) int { return len(innerOfType(b, "resource", "group")) }

// declaredBy are the names that go with a block; those of for_each end in "*".
func declaredBy(b *hclsyntax.Block) map[string]bool {
	gone := map[string]bool{}
	var add func(*hclsyntax.Block, bool)
	add = func(b *hclsyntax.Block, loop bool) {
		loop = loop || b.Body.Attributes["for_each"] != nil
		names := []string{b.Labels[len(b.Labels)-1]}
		if w := wrapperOf(b); w != nil {
			names = append(names, wrapperName(b, w))
		}
		for _, n := range names {
			if loop {
				n += "-*"
			}
			gone[n] = true
		}
		for _, inner := range b.Body.Blocks {
			if named(inner, true) {
				add(inner, loop)
			}
		}
	}
	add(b, false)
	return gone
}

// sugarOf finds the argument that makes a constraint such as web-with-nginx.
func (s *source) sugarOf(id string) (func() (Set, error), bool) {
	var found func() (Set, error)
	s.walk(func(p place) bool {
		if len(p.block.Labels) == 0 || !slices.Contains([]string{"resource", "group", "clone", "bundle"}, p.block.Type) {
			return true
		}
		name := p.block.Labels[len(p.block.Labels)-1]
		for _, word := range []string{"with", "after", "prefers", "avoids"} {
			target, ok := strings.CutPrefix(id, name+"-"+word+"-")
			a := p.block.Body.Attributes[word]
			if !ok || a == nil {
				continue
			}
			if hit := findItem(a.Expr, map[string]bool{target: true}); hit != nil {
				found = func() (Set, error) { return s.dropItem(p, a, hit), nil }
				return false
			}
		}
		return true
	})
	return found, found != nil
}

// DeleteObjects deletes several objects, named in any order, as DeleteObject does each:
// what is part of another one of them goes with it. If one of them does not exist, none is
// deleted.
func DeleteObjects(set Set, ids []string) (Set, []string, error) {
	s, err := open(set)
	if err != nil {
		return set, nil, err
	}
	within := map[string]bool{}
	for _, id := range ids {
		at, err := s.find(id)
		if err != nil {
			if !there(set, id) {
				return set, nil, err
			}
			continue
		}
		if at.wrapper == nil && at.block.Type != "node" {
			for part := range declaredBy(at.block) {
				within[part] = within[part] || part != id
			}
		}
	}
	next := set
	var notes []string
	for _, id := range ids {
		if within[id] || !there(next, id) { // a constraint goes with what it is about
			continue
		}
		var more []string
		if next, more, err = DeleteObject(next, id); err != nil {
			return set, nil, err
		}
		notes = append(notes, more...)
	}
	return next, notes, nil
}

func there(set Set, id string) bool {
	s, err := open(set)
	if err != nil {
		return true // the next decoding reports the error
	}
	if _, err = s.find(id); err == nil {
		return true
	}
	_, ok := s.sugarOf(id)
	return ok
}
