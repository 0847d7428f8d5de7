package hclindex

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/config"
)

// Fragment is an HCL text that holds some objects of a configuration.
type Fragment struct {
	text  []byte
	parts []part
}

// part is a block, or one argument of a block whose arguments are set one by one.
type part struct {
	id       string // equal for parts that replace each other
	name     string
	document string
	text     []byte // of the whole document
	from, to int
	comments int  // where the comment lines directly above begin
	top      bool // a block that is not inside another one
	loose    bool // options, defaults or locals, or an argument of these
	inner    []part
}

func (p part) own() string { return string(p.text[p.from:p.to]) }

// ReadFragment parses a text, which must consist of blocks.
func ReadFragment(text []byte) (*Fragment, error) {
	if _, err := config.AddBlock(config.NewSet(), "", string(text)); err != nil { // it also limits nesting
		return nil, err
	}
	return &Fragment{text: text, parts: partsOf(config.Document{Text: text})}, nil
}

// partsOf lists the top-level blocks of a document, each with the objects or arguments in it.
func partsOf(d config.Document) []part {
	entries, _ := Of(d.Text) // it has been parsed before
	var out []part
	for _, e := range entries {
		if e.Block == nil {
			continue
		}
		p := part{id: e.Block.Type + " " + e.Key + " " + e.Name, name: e.Name, document: d.Name, text: d.Text, top: e.Top}
		p.from, p.to = e.Range.Start.Byte, e.Range.End.Byte
		p.comments = commentsAbove(d.Text, p.from)
		if slices.Contains([]string{"options", "defaults", "locals"}, e.Block.Type) {
			p = withArguments(p, e)
		}
		if e.Top {
			out = append(out, p)
		} else {
			out[len(out)-1].inner = append(out[len(out)-1].inner, p)
		}
	}
	return out
}

// withArguments completes a block without a name. Its rule and score tell it from others of its type.
func withArguments(p part, e Entry) part {
	p.loose = true
	for _, b := range e.Block.Body.Blocks {
		p.id += " " + words(string(b.Range().SliceBytes(p.text)))
	}
	if score := e.Block.Body.Attributes["score"]; score != nil {
		p.id += " " + words(string(score.SrcRange.SliceBytes(p.text)))
	}
	for name, a := range e.Block.Body.Attributes {
		from := a.SrcRange.Start.Byte
		p.inner = append(p.inner, part{id: p.id + "." + name, name: name, document: p.document, text: p.text, from: from, to: a.SrcRange.End.Byte, comments: from, loose: true})
	}
	slices.SortFunc(p.inner, func(a, b part) int { return a.from - b.from })
	return p
}

// words is a text without its layout.
func words(text string) string { return strings.TrimSpace(string(config.Format([]byte(text)))) }

// commentsAbove is where the comment lines directly above a block begin, or else the block.
func commentsAbove(text []byte, at int) int {
	line := bytes.LastIndexByte(text[:at], '\n') + 1
	if len(bytes.TrimSpace(text[line:at])) > 0 {
		return at
	}
	for line > 0 {
		above := bytes.LastIndexByte(text[:line-1], '\n') + 1
		rest := bytes.TrimLeft(text[above:line], " \t")
		if !bytes.HasPrefix(rest, []byte("#")) && !bytes.HasPrefix(rest, []byte("//")) {
			break
		}
		at, line = line-len(rest), above
	}
	return at
}

// byID indexes parts and what is in them. Of equal ones the last counts, as it does for options.
func byID(parts []part) map[string]part {
	all := map[string]part{}
	for _, p := range parts {
		all[p.id] = p
		for _, inner := range p.inner {
			all[inner.id] = inner
		}
	}
	return all
}

func partsIn(set config.Set) map[string]part {
	var parts []part
	for _, d := range set.Documents {
		if _, err := config.AddBlock(config.NewSet(), "", string(d.Text)); err == nil { // the validation reports any other
			parts = append(parts, partsOf(d)...)
		}
	}
	return byID(parts)
}

// Shares says whether the fragment has objects, and whether it has options, defaults or locals,
// that a configuration has too.
func (f *Fragment) Shares(set config.Set) (objects, arguments bool) {
	existing := partsIn(set)
	for id, p := range byID(f.parts) {
		if _, ok := existing[id]; ok {
			objects, arguments = objects || !p.loose, arguments || p.loose && !p.top
		}
	}
	return objects, arguments
}

// Covers says whether the fragment can take the place of a document: it has every object and
// option of that, and none twice.
func (f *Fragment) Covers(d config.Document, present *config.Decoded) bool {
	mine, old := byID(f.parts), partsIn(config.NewSet(d))
	for id := range old {
		if _, ok := mine[id]; !ok {
			return false
		}
	}
	blocks, err := f.distinct()
	return err == nil && len(blocks) == len(f.parts) && !slices.ContainsFunc(blocks, func(p part) bool {
		_, written := old[p.id]
		return !written && slices.Contains(present.Names.Constraints, p.name) // it is inside a resource
	})
}

// Update puts each block of the fragment in the place of the one of its type and name, wherever
// that stands, and sets options, defaults and locals one by one. What is new goes to the end of the
// named document. No object is removed. present is set, decoded.
func (f *Fragment) Update(set config.Set, present *config.Decoded, document string) (config.Set, error) {
	blocks, err := f.distinct()
	if err != nil {
		return set, err
	}
	u := &update{existing: partsIn(set), edits: map[string][]Edit{}}
	var added []string
	for _, p := range blocks {
		switch old, exists := u.existing[p.id]; {
		case exists && p.loose:
			u.setArguments(old, p)
		case exists:
			u.replace(old, p)
		case words(config.Show(present, p.name)) != words(p.own()): // equal: a constraint that is written inside a resource
			added = append(added, string(f.text[p.comments:p.to]))
		}
	}
	out := u.applied(set)
	if len(added) > 0 {
		if out, err = config.AddBlock(out, document, strings.Join(added, "\n\n")+"\n"); err != nil {
			return set, err
		}
	}
	return out, u.keeps(out)
}

// distinct leaves out the blocks that the fragment has twice, as when a group and its member were
// shown. Both must say the same.
func (f *Fragment) distinct() ([]part, error) {
	seen := map[string]part{}
	for _, p := range f.parts {
		for _, inner := range p.inner {
			seen[inner.id] = inner
		}
	}
	var out []part
	for _, p := range f.parts {
		switch other, twice := seen[p.id]; {
		case !twice || p.loose:
			seen[p.id], out = p, append(out, p)
		case words(other.own()) != words(p.own()):
			return nil, fmt.Errorf("line %d: %s is defined twice, in different ways", 1+bytes.Count(f.text[:p.from], []byte("\n")), p.name)
		}
	}
	return out, nil
}

type update struct {
	existing map[string]part
	edits    map[string][]Edit // by document
}

// replace keeps the comments above the old part, unless the new one brings its own.
func (u *update) replace(old, p part) {
	from, text := old.from, string(p.text[p.comments:p.to])
	if p.comments < p.from {
		from = old.comments
	}
	if words(text) != words(string(old.text[from:old.to])) {
		u.edits[old.document] = append(u.edits[old.document], Edit{from, old.to, text})
	}
}

// setArguments changes each argument where it stands. New ones go to the end of the old block.
func (u *update) setArguments(old, p part) {
	var fresh []string
	for _, argument := range p.inner {
		if was, exists := u.existing[argument.id]; exists {
			u.replace(was, argument)
		} else {
			fresh = append(fresh, argument.own()+"\n")
		}
	}
	if len(fresh) == 0 {
		return
	}
	if !strings.Contains(old.own(), "\n") { // a block on one line holds one argument only
		open := old.from + strings.Index(old.own(), "{") + 1
		u.edits[old.document] = slices.Insert(u.edits[old.document], 0, Edit{open, open, "\n"})
		fresh = slices.Insert(fresh, 0, "\n")
	}
	u.edits[old.document] = append(u.edits[old.document], Edit{old.to - 1, old.to - 1, strings.Join(fresh, "")})
}

func (u *update) applied(set config.Set) config.Set {
	for name, edits := range u.edits {
		d, _ := set.Document(name)
		text := Apply(d.Text, edits)
		if bytes.Equal(config.Format(d.Text), d.Text) {
			text = config.Format(text)
		}
		set = set.With(config.Document{Name: name, Text: text})
	}
	return set
}

// keeps refuses a result in which a replaced block took a member or a clone with it.
func (u *update) keeps(after config.Set) error {
	kept := partsIn(after)
	var lost []string
	for id, p := range u.existing {
		if _, ok := kept[id]; !ok && !p.loose {
			lost = append(lost, p.name)
		}
	}
	if slices.Sort(lost); len(lost) > 0 {
		return fmt.Errorf("the update replaces a block that also defines %s: add the missing definitions to the file, or use 'crm configure edit'", strings.Join(lost, ", "))
	}
	return nil
}
