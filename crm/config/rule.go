package config

import (
	"cmp"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"

	"github.com/holdfast-ha/holdfast/crm/internal/language/syntax"
	"github.com/holdfast-ha/holdfast/policy"
)

// ruleScope says what a rule may ask about, by where it stands.
type ruleScope struct {
	name     string // for errors
	location bool   // score and role belong to it; param.x and meta.x exist
	agent    bool   // rsc() can be asked
	op       bool   // op() can be asked
}

var (
	inLocation         = ruleScope{name: "a location", location: true}
	inOptions          = ruleScope{name: "options"}
	inNodeSet          = ruleScope{name: "a node"}
	inResourceSet      = ruleScope{name: "a resource", agent: true}
	inResourceDefaults = ruleScope{name: "defaults", agent: true}
	inOpSet            = ruleScope{name: "an operation", agent: true, op: true}
	inOpDefaults       = ruleScope{name: "defaults", agent: true, op: true}
)

// rules reads the rule blocks of a set or a location.
func (d *decoder) rules(b *block, owner string, scope ruleScope) []policy.Rule {
	var out []policy.Rule
	for i, r := range b.blocks("rule") {
		r.labels()
		if i > 0 && !scope.location {
			d.errorf(r.head(), syntax.WrittenTwice, "Duplicate block", "only the first rule of a set is used; join the rules with && or ||")
		}
		if rule, ok := d.rule(r, numbered(owner+"-rule", i), scope); ok {
			out = append(out, rule)
		}
	}
	return out
}

// rule reads one rule block.
func (d *decoder) rule(b *block, id string, scope ruleScope) (policy.Rule, bool) {
	rule := policy.Rule{Pos: posOf(b.head())}
	if ref := b.text("id-ref"); ref != "" {
		rule.IDRef = ref
		b.done()
		return rule, true
	}
	id = cmp.Or(b.text("id"), id)
	when := b.attr("when")
	if when == nil && isTree(b) {
		rule = d.treeRule(b, id)
		treeScore(b, &rule)
		b.done()
		return rule, true
	}
	if when == nil {
		d.errorf(b.head(), syntax.MissingArgument, "Missing argument", "a rule needs a 'when' condition, for example when = node.attr.rack == \"r1\"")
		b.attr("score")
		b.attr("role")
		b.done()
		return rule, false
	}
	reader := &whenReader{d: d, b: b, id: id, scope: scope}
	parsed, ok := reader.top(when.Expr)
	parsed.Pos, parsed.ID = rule.Pos, id
	d.ruleScore(b, &parsed, scope)
	b.done()
	return parsed, ok
}

// ruleScore reads what a location's rule gives to the nodes that it fits.
func (d *decoder) ruleScore(b *block, rule *policy.Rule, scope ruleScope) {
	a := b.attr("score")
	rule.Role = b.role("role")
	switch {
	case !scope.location:
		if s, ok := b.scalarOf("score"); ok && s.literal {
			rule.Score = s.text // the older schemas demand one
			a = nil
		}
		for _, x := range []*hclsyntax.Attribute{a, b.Body.Attributes["role"]} {
			if x != nil {
				d.errorf(x.NameRange, syntax.UnknownArgument, "Unknown argument", "only a location rule can have a %s; to give an attribute set a score, put the score outside the rule block", x.Name)
			}
		}
	case a == nil:
		d.errorf(b.head(), syntax.MissingArgument, "Missing score", "the rule of a location needs a score, for example score = -INFINITY or score = node.attr.pingd")
	default:
		if attr, ok := nodeAttr(a.Expr); ok {
			rule.ScoreAttribute = attr
			return
		}
		rule.Score = b.score("score")
	}
}

// nodeAttr recognises node.attr.NAME and node.attr["NAME"].
func nodeAttr(e hcl.Expression) (string, bool) {
	t, diags := hcl.AbsTraversalForExpr(e)
	if diags.HasErrors() || len(t) < 3 || t.RootName() != "node" {
		return "", false
	}
	if step, ok := t[1].(hcl.TraverseAttr); !ok || step.Name != "attr" {
		return "", false
	}
	return strings.TrimPrefix(traversalText(t), "node.attr."), true
}

// The literal form of a rule is a tree of blocks, for the rules that "when"
// cannot say: conditions with missing or unknown parts, a reference in the
// middle, a rule without any condition.
//
//	rule {
//	  boolean-op = "or"
//	  expression {
//	    attribute = "rack"
//	    operation = "eq"
//	  }
//	  rule { id-ref = "office-hours" }
//	}
//
// Its values are kept as they stand and never judged.

var treeBlocks = []string{"expression", "date_expression", "rsc_expression", "op_expression", "unknown", "rule"}

// isTree tells the literal form from a rule that lacks its "when".
func isTree(b *block) bool { return b.Body.Attributes["boolean-op"] != nil || len(b.Body.Blocks) > 0 }

// treeRule reads the operator and the conditions of a rule.
func (d *decoder) treeRule(b *block, id string) policy.Rule {
	r := policy.Rule{ID: id, BooleanOp: b.text("boolean-op"), Pos: posOf(b.head())}
	for i, c := range b.blocks(treeBlocks...) {
		r.Conditions = append(r.Conditions, d.treeCondition(c, numbered(id+"-expr", i)))
	}
	return r
}

// treeScore reads the score and the role of a rule.
func treeScore(b *block, r *policy.Rule) {
	r.Score, r.ScoreAttribute, r.Role = b.text("score"), b.text("score-attribute"), b.text("role")
}

func (d *decoder) treeCondition(b *block, id string) policy.Condition {
	var out policy.Condition
	if b.Type != "unknown" {
		b.labels()
		id = cmp.Or(b.text("id"), id)
	}
	switch b.Type {
	case "expression":
		value, ok := b.scalarOf("value")
		out.Attribute = &policy.AttributeTest{
			ID: id, Attribute: b.text("attribute"), Operation: b.text("operation"), Value: value.text, HasValue: ok,
			ValueSource: b.text("value-source"), Type: b.text("type"),
		}
	case "date_expression":
		out.Date = d.treeDate(b, id)
	case "rsc_expression":
		out.Resource = &policy.ResourceTest{ID: id, Class: b.optional("class"), Provider: b.optional("provider"), Type: b.optional("type")}
	case "op_expression":
		out.Op = &policy.OpTest{ID: id, Name: b.text("name"), Interval: b.text("interval")}
	case "rule":
		out.Rule = d.innerTree(b, id)
	case "unknown":
		b.labels("ELEMENT")
		out.Unknown = b.label(0)
	}
	b.done()
	return out
}

// innerTree reads a rule inside a rule.
func (d *decoder) innerTree(b *block, id string) *policy.Rule {
	if ref := b.text("id-ref"); ref != "" {
		return &policy.Rule{IDRef: ref, Pos: posOf(b.head())}
	}
	r := d.treeRule(b, id)
	treeScore(b, &r)
	return &r
}

func (d *decoder) treeDate(b *block, id string) *policy.DateTest {
	t := &policy.DateTest{ID: id, Operation: b.text("operation"), Start: b.text("start"), End: b.text("end")}
	if s := b.one("date_spec"); s != nil {
		t.HasSpec, t.SpecID, t.Spec = true, cmp.Or(s.text("id"), id+"-spec"), d.anyPairs(s)
	}
	if s := b.one("duration"); s != nil {
		t.HasDuration, t.DurationID, t.Duration = true, cmp.Or(s.text("id"), id+"-duration"), d.anyPairs(s)
	}
	return t
}

// anyPairs are all arguments that are left, as names and values.
func (d *decoder) anyPairs(b *block) []policy.Pair {
	var out []policy.Pair
	for _, a := range b.takeRest() {
		if s, ok := b.scalarOf(a.Name); ok {
			out = append(out, policy.Pair{Name: a.Name, Value: s.text, Pos: posOf(a.NameRange)})
		}
	}
	b.done()
	return out
}

// optional is an argument's text, or nil when it is not there.
func (b *block) optional(name string) *string {
	if s, ok := b.scalarOf(name); ok {
		return &s.text
	}
	return nil
}
