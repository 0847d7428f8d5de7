package hclindex

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
)

// An object's key is its name. Blocks without a name, and nodes, whose names are a
// namespace of their own, have keys that contain a space.
const (
	Cluster          = "cluster block"
	Options          = "cluster options"
	ResourceDefaults = "defaults resource"
	OpDefaults       = "defaults op"
	Topology         = "fencing topology"
)

// NodeKey is the key of a node.
func NodeKey(name string) string { return "node " + name }

// PairKey is the key of one cluster option or default.
func PairKey(section, name string) string { return section + " " + name }

// Entry is an object, or one cluster option or default.
type Entry struct {
	Key   string
	Name  string // "" for a block without a name
	Range hcl.Range
	Block *hclsyntax.Block // nil for an option or default
	Top   bool             // not inside another block
}

// Of lists the entries of a document in the order of its text, outer ones first.
// The text must be generated, or have passed config.Decode, which limits nesting.
func Of(text []byte) ([]Entry, error) {
	file, found := hclsyntax.ParseConfig(text, "", hcl.InitialPos)
	if found.HasErrors() {
		return nil, found
	}
	var out []Entry
	for _, b := range file.Body.(*hclsyntax.Body).Blocks {
		out = add(out, b, true)
	}
	slices.SortStableFunc(out, func(a, b Entry) int { return a.Range.Start.Byte - b.Range.Start.Byte })
	return out, nil
}

func add(out []Entry, b *hclsyntax.Block, top bool) []Entry {
	e := Entry{Range: b.Range(), Block: b, Top: top}
	if len(b.Labels) > 0 {
		e.Name = b.Labels[len(b.Labels)-1]
	}
	switch b.Type {
	case "options":
		e.Key = Options
	case "defaults":
		e.Key, e.Name = "defaults "+e.Name, ""
	case "cluster":
		e.Key = Cluster
	case "coordination", "fleet":
		e.Key, e.Name = b.Type, b.Type
	case "fence_topology":
		e.Key = Topology
	case "node":
		e.Key = NodeKey(e.Name)
	case "variable", "locals", "attachment", "secret", "site":
		e.Key = b.Type + " " + e.Name
	default:
		e.Key = e.Name
	}
	out = append(out, e)
	if b.Type == "options" || b.Type == "defaults" {
		for name, a := range b.Body.Attributes {
			out = append(out, Entry{Key: PairKey(e.Key, name), Name: name, Range: a.SrcRange})
		}
	}
	for _, inner := range b.Body.Blocks {
		switch inner.Type {
		case "resource", "group":
			out = add(out, inner, false)
		case "clone", "promotable":
			name := e.Name + "-clone"
			if id := inner.Body.Attributes["id"]; id != nil {
				name = Word(id.Expr)
			}
			out = append(out, Entry{Key: name, Name: name, Range: inner.Range(), Block: inner})
		}
	}
	return out
}

// Word is the text of a quoted string or of a bare name with dots. It is "" for
// any other expression.
func Word(e hcl.Expression) string {
	switch e := e.(type) {
	case *hclsyntax.TemplateExpr:
		if e.IsStringLiteral() {
			value, _ := e.Value(nil)
			return value.AsString()
		}
	case *hclsyntax.ScopeTraversalExpr:
		text := e.Traversal.RootName()
		for _, step := range e.Traversal[1:] {
			attribute, ok := step.(hcl.TraverseAttr)
			if !ok {
				return ""
			}
			text += "." + attribute.Name
		}
		return text
	}
	return ""
}

// Edit replaces the bytes From to To of a text.
type Edit struct {
	From, To int
	Text     string
}

// Replace is the edit that replaces a range.
func Replace(r hcl.Range, text string) Edit { return Edit{r.Start.Byte, r.End.Byte, text} }

// Apply returns the text with the edits made. An edit that begins inside an
// earlier one is skipped.
func Apply(text []byte, edits []Edit) []byte {
	slices.SortStableFunc(edits, func(a, b Edit) int { return a.From - b.From })
	var out []byte
	done := 0
	for _, e := range edits {
		if e.From >= done {
			out = append(append(out, text[done:e.From]...), e.Text...)
			done = e.To
		}
	}
	return append(out, text[done:]...)
}

// blocks lists the outermost blocks of a text that has passed config.Decode.
func blocks(text []byte) hclsyntax.Blocks {
	file, _ := hclsyntax.ParseConfig(text, "", hcl.InitialPos)
	return file.Body.(*hclsyntax.Body).Blocks
}

// Only is a document with nothing but its outermost blocks of some types.
func Only(text []byte, types ...string) []byte {
	var kept [][]byte
	for _, b := range blocks(text) {
		if slices.Contains(types, b.Type) {
			kept = append(kept, slices.Concat(b.Range().SliceBytes(text), []byte("\n")))
		}
	}
	return bytes.Join(kept, []byte("\n"))
}

// Op names an operation as its block does. Interval is the text of that argument, or "".
type Op struct{ Name, Interval string }

func opsOf(b *hclsyntax.Block) (ops []Op, at []*hclsyntax.Block) {
	for _, inner := range b.Body.Blocks {
		if inner.Type != "op" || len(inner.Labels) != 1 {
			continue
		}
		op := Op{Name: inner.Labels[0]}
		if a := inner.Body.Attributes["interval"]; a != nil {
			op.Interval = "?" // unless it is a constant
			if v, problems := (&hclsyntax.TemplateExpr{Parts: []hclsyntax.Expression{a.Expr}}).Value(nil); !problems.HasErrors() && v.IsKnown() {
				op.Interval = v.AsString()
			}
		}
		ops, at = append(ops, op), append(at, inner)
	}
	return ops, at
}

// Ops lists the operations in the block of a resource.
func Ops(resource []byte) []Op {
	ops, _ := opsOf(blocks(resource)[0])
	return ops
}

// AddOpParams gives an operation of a resource a further params block with these lines. The
// operation is added if the resource lacks it. The result is not formatted.
func AddOpParams(resource []byte, op Op, lines string) []byte {
	into, text := blocks(resource)[0], "params {\n"+lines+"}\n"
	ops, at := opsOf(into)
	switch i := slices.Index(ops, op); {
	case i >= 0:
		into = at[i]
	case op.Interval != "":
		text = fmt.Sprintf("op %q {\ninterval = %q\n%s}\n", op.Name, op.Interval, text)
	default:
		text = fmt.Sprintf("op %q {\n%s}\n", op.Name, text)
	}
	from, to := into.OpenBraceRange.End.Byte, into.CloseBraceRange.Start.Byte
	inside := strings.TrimRight(string(resource[from:to]), " \t\r\n")
	if inside != "" && into.OpenBraceRange.End.Line == into.CloseBraceRange.Start.Line {
		inside = "\n" + inside
	}
	return slices.Concat(resource[:from], []byte(inside+"\n"+text), resource[to:])
}

// DeleteOpParams removes parameters from an operation of a resource, and the blocks that are
// empty without them.
func DeleteOpParams(resource []byte, op Op, names ...string) []byte {
	ops, at := opsOf(blocks(resource)[0])
	i := slices.Index(ops, op)
	if i < 0 {
		return resource
	}
	body := at[i].Body
	for _, params := range body.Blocks {
		for _, name := range names {
			a := params.Body.Attributes[name]
			if params.Type != "params" || a == nil {
				continue
			}
			gone := a.SrcRange
			if len(params.Body.Attributes)+len(params.Body.Blocks) == 1 {
				if gone = params.Range(); len(body.Blocks) == 1 && (len(body.Attributes) == 0 || len(body.Attributes) == 1 && op == Probe) {
					gone = at[i].Range()
				}
			}
			return DeleteOpParams(cut(resource, gone), op, names...)
		}
	}
	return resource
}

// Probe is the operation that a probe takes its parameters from.
var Probe = Op{"monitor", "0s"}

// cut removes a range, and its line if nothing else stands there.
func cut(text []byte, r hcl.Range) []byte {
	before, after := bytes.TrimRight(text[:r.Start.Byte], " \t"), bytes.TrimLeft(text[r.End.Byte:], " \t\r")
	if bytes.HasSuffix(before, []byte("\n")) {
		after = bytes.TrimPrefix(after, []byte("\n"))
	}
	return slices.Concat(before, after)
}
