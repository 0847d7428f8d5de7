package hclindex

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
)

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
