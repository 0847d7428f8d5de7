package config

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/zclconf/go-cty/cty"
	"github.com/zclconf/go-cty/cty/convert"

	"github.com/holdfast-ha/holdfast/crm/internal/access/secretref"
	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/crm/internal/language/syntax"
)

// mark is a flag on a value: it must not be shown, or not be checked.
type mark string

const (
	secretMark    mark = "secret"    // made by secret("name")
	sensitiveMark mark = "sensitive" // of a variable with sensitive = true
	literalMark   mark = "literal"   // made by literal("text")
)

// scalar is a value as text, and whether it must be masked.
type scalar struct {
	text    string
	null    bool // explicitly null: as if the argument were not there
	masked  bool
	ref     bool // the text names a secret instead of containing it
	literal bool // taken as it stands: what does not fit is only a warning
	number  bool // written or computed as a number
	rng     hcl.Range
}

// eval evaluates an expression. It reports what is wrong; ok is false then.
func (d *decoder) eval(e hcl.Expression, ctx *hcl.EvalContext) (cty.Value, bool) {
	if s, ok := infinityOf(e); ok {
		return cty.StringVal(s), true
	}
	v, diags := d.value(e, ctx)
	if diags.HasErrors() {
		d.evalProblems(e, ctx, diags)
		return cty.NilVal, false
	}
	if why := tooBig(v); why != "" {
		d.errorf(e.Range(), syntax.TooLarge, "Value too large", "%s", why)
		return cty.NilVal, false
	}
	return v, true
}

// value is e.Value, with a panic of the evaluator turned into an error.
func (d *decoder) value(e hcl.Expression, ctx *hcl.EvalContext) (v cty.Value, diags hcl.Diagnostics) {
	defer func() {
		if p := recover(); p != nil {
			rng := e.Range()
			v, diags = cty.DynamicVal, hcl.Diagnostics{{
				Severity: hcl.DiagError, Summary: "Cannot compute",
				Detail: fmt.Sprintf("this expression cannot be evaluated (%v); simplify the expression", p), Subject: &rng,
			}}
		}
	}()
	return e.Value(ctx)
}

// evalProblems reports evaluation errors in our words where those are clearer.
func (d *decoder) evalProblems(e hcl.Expression, ctx *hcl.EvalContext, diags hcl.Diagnostics) {
	reported := false
	for _, t := range e.Variables() {
		reported = d.unknownRoot(t, ctx) || reported
	}
	if !reported {
		d.addHCL(syntax.WrongExpression, diags)
	}
}

// unknownRoot explains a name that is no value here.
func (d *decoder) unknownRoot(t hcl.Traversal, ctx *hcl.EvalContext) bool {
	root := t.RootName()
	rng := t.SourceRange()
	for c := ctx; c != nil; c = c.Parent() {
		v, ok := c.Variables[root]
		if !ok {
			continue
		}
		if len(t) < 2 || v == cty.DynamicVal || !v.Type().IsObjectType() {
			return false
		}
		step, ok := t[1].(hcl.TraverseAttr)
		if !ok || v.Type().HasAttribute(step.Name) {
			return false
		}
		known := slices.Collect(maps.Keys(v.Type().AttributeTypes()))
		if d.partial && root != "each" {
			return true
		}
		kind := map[string]string{"var": "variable", "local": "local value", "each": "value of for_each"}[root]
		d.errorf(rng, syntax.WrongExpression, "Unknown "+kind, "there is no %s %q.%s", kind, step.Name, orKnown(step.Name, known))
		return true
	}
	switch root {
	case "each":
		d.errorf(rng, syntax.WrongExpression, "No for_each here", "each.key and each.value exist only in a block with for_each")
	case "node", "role", "agent", "site":
		d.errorf(rng, syntax.WrongExpression, "Unknown value", "%q can be used only in the \"when\" condition of a rule", traversalText(t))
	default:
		text := traversalText(t)
		d.errorf(rng, syntax.WrongExpression, "Unknown value", "%q is not a value here; put text in quotes: %q.%s", text, text, didYouMean(text, []string{static.Infinity}))
	}
	return true
}

// scalar evaluates an expression to one piece of text. Numbers and booleans
// keep the text that was written.
func (d *decoder) scalar(e hcl.Expression, ctx *hcl.EvalContext) (scalar, bool) {
	out := scalar{rng: e.Range()}
	v, ok := d.eval(e, ctx)
	if !ok {
		return out, false
	}
	v, marks := v.Unmark()
	out.masked = marks.Has(secretMark) || marks.Has(sensitiveMark)
	out.literal = marks.Has(literalMark)
	if v.IsNull() {
		out.null = true
		return out, true
	}
	if !v.IsKnown() {
		return out, false // its own error was reported where it comes from
	}
	out.number = v.Type() == cty.Number
	s, err := convert.Convert(v, cty.String)
	if err != nil {
		d.errorf(out.rng, syntax.WrongValue, "Wrong type", "one value is needed here, not %s; join a list with join(\" \", [...])", v.Type().FriendlyName())
		return out, false
	}
	out.text = s.AsString()
	if lit, ok := e.(*hclsyntax.LiteralValueExpr); ok && out.number {
		out.text = d.source(lit.Range(), out.text)
	}
	if strings.ContainsRune(out.text, 0) {
		d.errorf(out.rng, syntax.WrongValue, "Wrong value", "a value cannot contain a NUL character")
		return out, false
	}
	if marks.Has(secretMark) {
		_, name, isRef := secretref.Parse(out.text)
		if !isRef || !validName(name) {
			d.errorf(out.rng, syntax.SecretInTheOpen, "Secret inside a text", "secret(\"name\") must be the whole value; it cannot be combined with other text")
			return out, false
		}
		out.ref = true
	}
	return out, true
}

// param is the scalar as the value of a parameter, where a reference to a
// secret can stand and text must not look like one.
func (s scalar) param() string {
	if s.ref {
		return s.text
	}
	return secretref.Text(s.text)
}

// source is the written text of a plain number; computed stands in for forms
// such as 1e3.
func (d *decoder) source(rng hcl.Range, computed string) string {
	f := d.files[rng.Filename]
	if f == nil || !rng.CanSliceBytes(f.text) {
		return computed
	}
	s := string(rng.SliceBytes(f.text))
	if s == "" || strings.Trim(s, "0123456789.") != "" {
		return computed
	}
	return s
}

// infinityOf recognises INFINITY and -INFINITY, which stand without quotes.
func infinityOf(e hcl.Expression) (string, bool) {
	if hcl.ExprAsKeyword(e) == static.Infinity {
		return static.Infinity, true
	}
	if n, ok := e.(*hclsyntax.UnaryOpExpr); ok && n.Op == hclsyntax.OpNegate && hcl.ExprAsKeyword(n.Val) == static.Infinity {
		return "-" + static.Infinity, true
	}
	return "", false
}

// traversalText is a.b["c"] written as a.b.c.
func traversalText(t hcl.Traversal) string {
	var parts []string
	for _, step := range t {
		switch s := step.(type) {
		case hcl.TraverseRoot:
			parts = append(parts, s.Name)
		case hcl.TraverseAttr:
			parts = append(parts, s.Name)
		case hcl.TraverseIndex:
			if v, err := convert.Convert(s.Key, cty.String); err == nil && v.IsKnown() && !v.IsNull() {
				parts = append(parts, v.AsString())
			}
		}
	}
	return strings.Join(parts, ".")
}
