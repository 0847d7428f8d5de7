package config

import (
	"fmt"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2/hclsyntax"
)

// AddMember moves a resource into a group: to its end, or, with where "before" or "after",
// beside another member. One that is in the group already moves within it, if a place is named.
func AddMember(set Set, group, member, where, beside string) (Set, error) {
	s, err := open(set)
	if err != nil {
		return set, err
	}
	if _, err := s.findGroup(group); err != nil {
		return set, err
	}
	at, err := s.find(member)
	if err != nil {
		return set, err
	}
	var from string // the group where it is so far
	if len(at.outer) > 0 {
		outer := at.outer[len(at.outer)-1]
		from = outer.Labels[len(outer.Labels)-1]
	}
	switch {
	case at.block.Type != "resource" || at.wrapper != nil:
		return set, fmt.Errorf("%q is %s; a group can contain only resources", member, article(at.block.Type))
	case from == group && where == "":
		return set, fmt.Errorf("%q is already in %q", member, group)
	case member == beside:
		return set, fmt.Errorf("%q cannot be placed before or after itself", member)
	case from != "" && from != group && countResources(at.outer[len(at.outer)-1]) == 1:
		return set, fmt.Errorf("%q is the only member of %q: dissolve that group first, with 'ungroup %s'", member, from, from)
	}
	start, end := wholeLines(at.doc.text, at.block.Range())
	text := string(at.doc.text[start:end])
	if s, err = open(s.splice(at.doc, start, end, "")); err != nil {
		return set, err
	}
	into, err := s.findGroup(group)
	if err != nil {
		return set, err
	}
	if where == "" {
		return s.putInside(into.doc, into.block, strings.TrimSpace(text)), nil
	}
	next, err := s.find(beside)
	if err != nil {
		return set, err
	}
	if len(next.outer) == 0 || next.outer[len(next.outer)-1] != into.block {
		return set, fmt.Errorf("%q is not in %q", beside, group)
	}
	start, end = wholeLines(next.doc.text, next.block.Range())
	if where == "after" {
		start = end
	}
	indent := indentAt(next.doc.text, next.block.TypeRange.Start.Byte)
	text = strings.ReplaceAll(strings.TrimSpace(outdented(text)), "\n", "\n"+indent)
	return s.splice(next.doc, start, start, indent+text+"\n"), nil
}

// RemoveMember takes a resource out of a group; it stands behind the group then. With the last
// one the group is gone.
func RemoveMember(set Set, group, member string) (Set, []string, error) {
	s, err := open(set)
	if err != nil {
		return set, nil, err
	}
	of, err := s.findGroup(group)
	if err != nil {
		return set, nil, err
	}
	at, err := s.find(member)
	if err != nil {
		return set, nil, err
	}
	if len(at.outer) == 0 || at.outer[len(at.outer)-1] != of.block {
		return set, nil, fmt.Errorf("%q is not in %q", member, group)
	}
	if countResources(of.block) == 1 {
		return Ungroup(set, group)
	}
	from, to := wholeLines(at.doc.text, at.block.Range())
	_, end := wholeLines(of.doc.text, of.block.Range())
	text := string(of.doc.text[:from]) + string(of.doc.text[to:end]) + "\n" + outdented(string(of.doc.text[from:to]))
	return s.splice(of.doc, 0, end, text), nil, nil
}

// Ungroup dissolves a group: its members stand by themselves, in its place, with what they had
// from it. What refers to the group is deleted, and said.
func Ungroup(set Set, group string) (Set, []string, error) {
	s, err := open(set)
	if err != nil {
		return set, nil, err
	}
	at, err := s.findGroup(group)
	if err != nil {
		return set, nil, err
	}
	if w := wrapperOf(at.block); w != nil {
		return set, nil, fmt.Errorf("%q is cloned as %q: delete the clone first", group, wrapperName(at.block, w))
	}
	if at.block.Body.Attributes["for_each"] != nil || slices.ContainsFunc(innerOfType(at.block, "meta"), hasRule) {
		return set, nil, fmt.Errorf("%q has a for_each or rules that cannot be transferred to its members: use 'edit' instead", group)
	}
	var texts, members []string
	for _, b := range innerOfType(at.block, "resource") {
		from, to := wholeLines(at.doc.text, b.Range())
		texts = append(texts, outdented(string(at.doc.text[from:to])))
		members = append(members, b.Labels[len(b.Labels)-1])
	}
	from, to := wholeLines(at.doc.text, at.block.Range())
	out := s.splice(at.doc, from, to, strings.Join(texts, "\n"))
	for _, m := range members {
		if out, err = inherit(out, at, m); err != nil {
			return set, nil, err
		}
	}
	return dropReferences(out, map[string]bool{group: true})
}

// inherit gives a former member the arguments that it had from its group, but for those that it
// has itself.
func inherit(set Set, group place, member string) (Set, error) {
	give := func(path, name string, a *hclsyntax.Attribute) error {
		s, at, _, err := locate(set, member, path, false)
		if err != nil || s != nil && at.block != nil && at.block.Body.Attributes[name] != nil {
			return err
		}
		rng := a.Expr.Range()
		set, err = SetExpression(set, member, path, string(group.doc.text[rng.Start.Byte:rng.End.Byte]))
		return err
	}
	for _, name := range []string{"prefers", "avoids", "with", "after", "reaches"} {
		if a := group.block.Body.Attributes[name]; a != nil {
			if err := give(name, name, a); err != nil {
				return set, err
			}
		}
	}
	if a := group.block.Body.Attributes["requires"]; a != nil {
		if err := give("meta.requires", a.Name, a); err != nil {
			return set, err
		}
	}
	for _, b := range innerOfType(group.block, "meta") {
		for _, a := range inOrder(b.Body.Attributes) {
			if err := give("meta."+a.Name, a.Name, a); err != nil {
				return set, err
			}
		}
	}
	return set, nil
}

func (s *source) findGroup(id string) (place, error) {
	at, err := s.find(id)
	if err == nil && (at.block.Type != "group" || at.wrapper != nil) {
		return at, fmt.Errorf("%q is not a group", id)
	}
	return at, err
}

// outdented is the text of a block without the white space that all of its lines begin with.
func outdented(text string) string {
	indent := text[:len(text)-len(strings.TrimLeft(text, " \t"))]
	return strings.ReplaceAll("\n"+text, "\n"+indent, "\n")[1:]
}
