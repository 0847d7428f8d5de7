package mask

import (
	"slices"
	"strconv"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/zclconf/go-cty/cty"

	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/internal/secretive"
)

// argument is one NAME = EXPRESSION of a configuration.
type argument struct {
	document int
	expr     hclsyntax.Expression
	defines  string // "local.NAME" or "var.NAME", if it does
	secret   bool
	content  bool // of a file; most of its lines are too common to hide elsewhere
}

// Configuration is a configuration without its secrets, whose values it learns. The locals and
// variables that a secret is made of are secret too. secret("NAME") is only a reference, and stays.
func (m *Masker) Configuration(set config.Set) config.Set {
	set = config.NewSet(set.Documents...) // normalized, as the decoder reads it
	var all []argument
	for i, d := range set.Documents {
		if file, _ := hclsyntax.ParseConfig(d.Text, d.Name, hcl.InitialPos); file != nil {
			all = m.arguments(all, i, &hclsyntax.Block{Body: file.Body.(*hclsyntax.Body)}, false)
			for _, expr := range confidentialContents(file.Body.(*hclsyntax.Body)) {
				all = append(all, argument{document: i, expr: expr, secret: true, content: true})
			}
		}
	}
	spread(all)
	spans := make([][]span, len(set.Documents))
	for _, a := range all {
		if call, ok := a.expr.(*hclsyntax.FunctionCallExpr); a.secret && (!ok || call.Name != "secret") {
			spans[a.document] = append(spans[a.document], span{a.expr.Range().Start.Byte, a.expr.Range().End.Byte})
			m.learnLiterals(a)
		}
	}
	texts := make([]string, len(set.Documents))
	for i, d := range set.Documents {
		texts[i] = replace(string(d.Text), spans[i], strconv.Quote(secretive.Hidden))
		for _, s := range m.marked(texts[i]) { // in commands, addresses and comments
			m.Learn(texts[i][s.from:s.to])
		}
	}
	out := slices.Clone(set.Documents)
	for i := range out {
		out[i].Text = []byte(m.Text(texts[i]))
	}
	return config.NewSet(out...)
}

// arguments appends those of a block and of the blocks inside it.
func (m *Masker) arguments(all []argument, document int, b *hclsyntax.Block, inWebhook bool) []argument {
	label := append(slices.Clone(b.Labels), "")[0]
	inWebhook = inWebhook || b.Type == "alert" && (label == "webhook" || label == "otlp")
	about := label // what a "value" or "default" is the value of
	if name := b.Body.Attributes["name"]; name != nil {
		about = literal(name.Expr)
	}
	for name, attr := range b.Body.Attributes {
		a := argument{document: document, expr: attr.Expr, secret: m.hides(name) || inWebhook && name == "url"}
		switch {
		case b.Type == "locals":
			a.defines = "local." + name
		case b.Type == "variable" && name == "default":
			a.defines, a.secret = "var."+label, m.hides(label) || sensitive(b)
		case name == "value":
			a.secret = m.hides(about) || inWebhook
		}
		all = append(all, a)
	}
	for _, inner := range b.Body.Blocks {
		all = m.arguments(all, document, inner, inWebhook)
	}
	return all
}

// sensitive reports whether a variable is marked so. A mark that can not be read counts.
func sensitive(variable *hclsyntax.Block) bool {
	mark := variable.Body.Attributes["sensitive"]
	if mark == nil {
		return false
	}
	v, problems := mark.Expr.Value(nil)
	return problems.HasErrors() || !v.RawEquals(cty.False)
}

// spread marks the locals and variables that secret arguments refer to, however indirectly.
func spread(all []argument) {
	for changed := true; changed; {
		changed = false
		used := map[string]bool{}
		for _, a := range all {
			for _, ref := range a.expr.Variables() {
				if step, ok := ref[min(1, len(ref)-1)].(hcl.TraverseAttr); ok && a.secret {
					used[ref.RootName()+"."+step.Name] = true
				}
			}
		}
		for i, a := range all {
			if used[a.defines] && !a.secret {
				all[i].secret, changed = true, true
			}
		}
	}
}

func (m *Masker) learnLiterals(a argument) {
	for _, text := range literals(a.expr) {
		if !a.content {
			m.Learn(text)
			continue
		}
		for _, s := range m.marked(text) {
			m.Learn(text[s.from:s.to])
		}
	}
}

func literals(expr hclsyntax.Expression) (texts []string) {
	_ = hclsyntax.VisitAll(expr, func(n hclsyntax.Node) hcl.Diagnostics {
		if e, ok := n.(*hclsyntax.LiteralValueExpr); ok {
			texts = append(texts, literal(e))
		}
		return nil
	})
	return texts
}

// literal is the value of a constant string or number, or "".
func literal(expr hclsyntax.Expression) string {
	switch v, problems := expr.Value(nil); {
	case problems.HasErrors() || v.IsNull() || !v.IsKnown():
	case v.Type() == cty.String:
		return v.AsString()
	case v.Type() == cty.Number:
		return v.AsBigFloat().Text('f', -1)
	}
	return ""
}
