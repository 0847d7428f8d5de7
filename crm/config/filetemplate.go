package config

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/hashicorp/hcl/v2/hclwrite"
	"github.com/zclconf/go-cty/cty"
	"github.com/zclconf/go-cty/cty/convert"
	"github.com/zclconf/go-cty/cty/function"

	"github.com/holdfast-ha/holdfast/crm/internal/access/secretref"
	nodefile "github.com/holdfast-ha/holdfast/crm/internal/fleet/file"
	"github.com/holdfast-ha/holdfast/crm/internal/language/syntax"
	"github.com/holdfast-ha/holdfast/internal/lists"
)

// A content that names nodes or secrets is computed on each node. It is stored as an expression in which the
// variables have been replaced by their values, so that a node needs nothing else of the documents.

// attachedTemplate reads the content, which is an attachment's text, as a template. Faults are told at its source.
func (d *decoder) attachedTemplate(f *File, source hcl.Expression, ctx *hcl.EvalContext) {
	at := source.Range()
	if !utf8.Valid(f.Content) || len(f.Content) > maxHeredoc {
		d.errorf(at, syntax.WrongValue, "Wrong template", "a template must be UTF-8 text of at most %d KiB", maxHeredoc>>10)
		return
	}
	text := []byte(heredoc(string(f.Content)))
	if e, err := parseTemplate(text); err != nil {
		d.errorf(at, syntax.Unreadable, "Wrong template", "%v", err)
	} else {
		d.fileTemplate(f, e, text, ctx, &at)
	}
}

// heredoc is an expression for a template's text.
func heredoc(text string) string {
	end := "EOT"
	for strings.Contains(text, end) {
		end += "_"
	}
	if !strings.HasSuffix(text, "\n") {
		return fmt.Sprintf("trimsuffix(<<%s\n%s\n%[1]s\n, \"\\n\")", end, text)
	}
	return fmt.Sprintf("<<%s\n%s%[1]s", end, text)
}

// parseTemplate counts lines from 0, so that the first one of a heredoc is 1.
func parseTemplate(text []byte) (hclsyntax.Expression, error) {
	text = append(slices.Clip(text), '\n')
	if _, why := checkLimits(text, ""); why != "" {
		return nil, errors.New(why)
	}
	e, diags := hclsyntax.ParseExpression(text, "", hcl.Pos{Column: 1})
	return e, templateError(diags)
}

func templateError(diags hcl.Diagnostics) error {
	switch {
	case !diags.HasErrors():
		return nil
	case diags[0].Subject == nil || diags[0].Subject.Start.Line == 0:
		return errors.New(diags[0].Detail)
	}
	return fmt.Errorf("line %d of the template: %s", diags[0].Subject.Start.Line, diags[0].Detail)
}

// fileTemplate makes e, which was parsed from text, the content. at is where faults are told if e is in no document.
func (d *decoder) fileTemplate(f *File, e hclsyntax.Expression, text []byte, ctx *hcl.EvalContext, at *hcl.Range) {
	closed, err := withValues(f, e, text, ctx)
	if at == nil {
		at = new(e.Range())
	}
	if err == nil {
		e, err = parseTemplate(closed)
	}
	if err == nil {
		f.Secrets, err = secretsIn(e)
	}
	var v cty.Value
	if err == nil {
		v, err = compute(e, cty.DynamicVal, cty.DynamicVal, func(string) (cty.Value, error) { return cty.UnknownVal(cty.String), nil })
	}
	switch {
	case err != nil:
		if f.Content = nil; !d.partial {
			d.errorf(*at, syntax.WrongExpression, "Wrong template", "%v", err)
		}
	case v.IsKnown() && len(f.Secrets) == 0:
		f.Content = []byte(v.AsString())
	default:
		f.Content, f.Template = bytes.TrimSpace(layOut(append(closed, '\n'))), true // so that "crm fmt" changes no file
	}
}

// withValues is the text of an expression, with values in place of all that it takes from ctx.
func withValues(f *File, e hclsyntax.Expression, text []byte, ctx *hcl.EvalContext) (out []byte, err error) {
	from := e.Range().Start.Byte
	uses := slices.SortedFunc(slices.Values(e.Variables()), func(a, b hcl.Traversal) int { return a.SourceRange().Start.Byte - b.SourceRange().Start.Byte })
	for _, use := range uses {
		rng := use.SourceRange()
		if use.RootName() == "node" || use.RootName() == "nodes" || rng.Start.Byte < from || len(out) > nodefile.MaxSize {
			continue
		}
		v, diags := use.TraverseAbs(ctx)
		if diags.HasErrors() || !v.IsWhollyKnown() {
			line := strings.Count(string(text[e.Range().Start.Byte:rng.Start.Byte]), "\n")
			return nil, fmt.Errorf("line %d of the template: there is no value %s; write $${ for a plain ${", max(line, 1), traversalText(use))
		}
		v, marks := v.UnmarkDeep()
		literal := string(hclwrite.TokensForValue(v).Bytes())
		switch f.Masked = f.Masked || marks.Has(sensitiveMark); {
		case marks.Has(secretMark) && (v.Type() != cty.String || !isSecretRef(v.AsString())):
			return nil, fmt.Errorf("%s contains a secret: write secret(\"NAME\") into the template itself", traversalText(use))
		case marks.Has(secretMark):
			literal = valueText(v.AsString())
		case v.Type().IsSetType():
			literal = "toset(" + literal + ")"
		case v.Type() != cty.String:
			literal = "(" + literal + ")"
		}
		out, from = slices.Concat(out, text[from:rng.Start.Byte], []byte(literal)), rng.End.Byte
	}
	return append(out, text[from:e.Range().End.Byte]...), nil
}

func isSecretRef(text string) bool {
	_, _, isRef := secretref.Parse(text)
	return isRef
}

// secretsIn lists the secrets of an expression, which are the same on all nodes.
func secretsIn(e hclsyntax.Expression) (names []string, err error) {
	_ = hclsyntax.VisitAll(e, func(n hclsyntax.Node) hcl.Diagnostics { // the visitor reports nothing
		if call, ok := n.(*hclsyntax.FunctionCallExpr); ok && call.Name == "secret" && len(call.Args) == 1 {
			if v, _ := call.Args[0].Value(nil); v.IsKnown() && !v.IsNull() && v.Type() == cty.String && validName(v.AsString()) {
				names = append(names, v.AsString())
			} else {
				err = errors.New(`secret() takes a plain name in a template, as in secret("ipmi")`)
			}
		}
		return nil
	})
	return slices.Compact(slices.Sorted(slices.Values(names))), err
}

// compute evaluates a template to a string, which is unknown if it depends on something that is.
func compute(e hcl.Expression, node, nodes cty.Value, secret func(name string) (cty.Value, error)) (cty.Value, error) {
	ctx := &hcl.EvalContext{Variables: map[string]cty.Value{"node": node, "nodes": nodes}, Functions: functions()}
	ctx.Functions["secret"] = function.New(&function.Spec{
		Params: secretFunc.Params(), Type: function.StaticReturnType(cty.String),
		Impl: func(args []cty.Value, _ cty.Type) (cty.Value, error) { return secret(args[0].AsString()) },
	})
	v, diags := new(decoder).value(e, ctx)
	if err := templateError(diags); err != nil {
		return v, err
	}
	v, _ = v.UnmarkDeep()
	if text, err := convert.Convert(v, cty.String); err == nil && !text.IsNull() {
		return text, nil
	}
	return v, errors.New("the content of a file must be text; join a list with join(\"\\n\", […])")
}

// RenderFile is the content of a file on one node. secrets has the values of those that the file names.
func RenderFile(f nodefile.Spec, facts nodefile.Facts, secrets map[string]string) ([]byte, error) {
	if !f.Template {
		return f.Content, nil
	}
	e, err := parseTemplate(f.Content)
	if err != nil {
		return nil, err
	}
	v, err := compute(e, nodeValue(facts.Node), cty.TupleVal(lists.Map(facts.Nodes, nodeValue)), func(name string) (cty.Value, error) { return cty.StringVal(secrets[name]), nil })
	if err != nil {
		return nil, err
	}
	if len(v.AsString()) > nodefile.MaxSize {
		return nil, fmt.Errorf("the template produces %d bytes; the limit for a file is %d", len(v.AsString()), nodefile.MaxSize)
	}
	return []byte(v.AsString()), nil
}

func nodeValue(n nodefile.Node) cty.Value {
	attr := map[string]cty.Value{}
	for name, value := range n.Attr {
		attr[name] = cty.StringVal(value)
	}
	fields := map[string]cty.Value{"name": cty.StringVal(n.Name), "addresses": cty.TupleVal(lists.Map(n.Addresses, cty.StringVal)), "attr": cty.ObjectVal(attr)}
	if len(n.Addresses) > 0 {
		fields["address"] = cty.StringVal(n.Addresses[0])
	}
	return cty.ObjectVal(fields)
}
