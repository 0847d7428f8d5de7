// Package when writes the conditions of a rule as the HCL expression of its "when" argument, such as
// node.attr.rack == "r1" && date_before("2040-01-01"). Exports, diffs and crmsh commands use it;
// crm/config reads the expression.
package when

import (
	"slices"
	"strconv"
	"strings"

	"github.com/hashicorp/hcl/v2/hclwrite"
	"github.com/zclconf/go-cty/cty"

	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/policy"
)

// Subjects maps the names that a condition can test, other than node.attr.NAME, to the engine's attributes.
var Subjects = map[string]string{
	"node.name": "#uname", "node.id": "#id", "node.kind": "#kind", "node.is_dc": "#is_dc",
	"cluster.name": "#cluster-name", "site.name": "#site-name", "role": "#role", "agent.version": "#ra-version",
}

var signs = map[string]string{"eq": "==", "ne": "!=", "lt": "<", "lte": "<=", "gt": ">", "gte": ">="}

// Operand writes the right side of a comparison.
type Operand func(policy.AttributeTest) string

// Text writes the conditions of a rule.
func Text(r policy.Rule, operand Operand) string {
	if r.IDRef != "" {
		return "rule(" + quote(r.IDRef) + ")"
	}
	op := " && "
	if strings.EqualFold(r.BooleanOp, "or") {
		op = " || "
	}
	return strings.Join(lists.Map(r.Conditions, func(c policy.Condition) string { return condition(c, operand) }), op)
}

func condition(c policy.Condition, operand Operand) string {
	switch {
	case c.Rule != nil && c.Rule.IDRef != "":
		return Text(*c.Rule, operand)
	case c.Rule != nil:
		return "(" + Text(*c.Rule, operand) + ")"
	case c.Attribute != nil:
		return comparison(*c.Attribute, operand)
	case c.Date != nil:
		return dateText(*c.Date)
	case c.Resource != nil:
		return call("rsc", fieldText("class", c.Resource.Class), fieldText("provider", c.Resource.Provider), fieldText("type", c.Resource.Type))
	case c.Op != nil:
		interval := &c.Op.Interval
		if *interval == "" {
			interval = nil
		}
		return call("op", fieldText("name", &c.Op.Name), fieldText("interval", interval))
	}
	return "unknown(" + strconv.Quote(c.Unknown) + ")"
}

func comparison(t policy.AttributeTest, operand Operand) string {
	subject := Subject(t.Attribute)
	switch t.Operation {
	case "defined":
		return "defined(" + subject + ")"
	case "not_defined":
		return "!defined(" + subject + ")"
	}
	return subject + " " + signs[t.Operation] + " " + operand(t)
}

// Subject writes an attribute of the engine as the left side of a comparison.
func Subject(attribute string) string {
	for name, known := range Subjects {
		if known == attribute {
			return name
		}
	}
	if IsWord(attribute) {
		return "node.attr." + attribute
	}
	return "node.attr[" + quote(attribute) + "]"
}

// IsWord reports whether a name is an HCL identifier of ASCII characters.
func IsWord(name string) bool {
	for i, c := range name {
		letter := c == '_' || c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z'
		if !letter && (i == 0 || c != '-' && (c < '0' || c > '9')) {
			return false
		}
	}
	return name != ""
}

func dateText(t policy.DateTest) string {
	switch t.Operation {
	case "gt":
		return "date_after(" + quote(t.Start) + ")"
	case "lt":
		return "date_before(" + quote(t.End) + ")"
	case "date_spec":
		return call("date_spec", pairTexts(t.Spec)...)
	}
	if t.HasDuration {
		return "date_for(" + quote(t.Start) + ", { " + strings.Join(pairTexts(t.Duration), ", ") + " })"
	}
	return "date_between(" + quote(t.Start) + ", " + quote(t.End) + ")"
}

func pairTexts(pairs []policy.Pair) []string {
	return lists.Map(pairs, func(p policy.Pair) string { return p.Name + " = " + quote(p.Value) })
}

func call(name string, fields ...string) string {
	fields = slices.DeleteFunc(fields, func(s string) bool { return s == "" })
	return name + "({ " + strings.Join(fields, ", ") + " })"
}

func fieldText(name string, value *string) string {
	if value == nil {
		return ""
	}
	return name + " = " + quote(*value)
}

func quote(s string) string {
	return string(hclwrite.TokensForValue(cty.StringVal(strings.ToValidUTF8(s, "\ufffd"))).Bytes())
}
