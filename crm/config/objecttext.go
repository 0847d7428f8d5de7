package config

import (
	"strconv"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/language/when"
	"github.com/holdfast-ha/holdfast/policy"
)

// constraint lists one constraint.
func (l *listing) constraint(c policy.Constraint) {
	switch {
	case c.Location != nil:
		v := c.Location
		o := l.add("location", v.ID, v.Pos)
		o.arg("resource", v.Resource)
		o.arg("rsc-pattern", v.Pattern)
		o.sets(v.Sets)
		o.arg("node", v.Node)
		o.arg("score", v.Score)
		o.arg("role", v.Role)
		for _, r := range v.Rules {
			o.arg("rule", ruleText(r))
		}
		locationArguments(v).list(o, "")
	case c.Colocation != nil:
		v := c.Colocation
		o := l.add("colocation", v.ID, v.Pos)
		o.arg("resource", dotted(v.Resource, v.ResourceRole))
		o.arg("with", dotted(v.With, v.WithRole))
		o.sets(v.Sets)
		colocationArguments(v).list(o, "")
	case c.Order != nil:
		v := c.Order
		o := l.add("order", v.ID, v.Pos)
		o.arg("first", dotted(v.First, v.FirstAction))
		o.arg("then", dotted(v.Then, v.ThenAction))
		o.sets(v.Sets)
		orderArguments(v).list(o, "")
	case c.Ticket != nil:
		v := c.Ticket
		o := l.add("ticket", v.ID, v.Pos)
		o.arg("ticket", v.Ticket)
		o.arg("resource", dotted(v.Resource, v.ResourceRole))
		o.sets(v.Sets)
		ticketArguments(v).list(o, "")
	}
}

func dotted(name, word string) string {
	if word == "" {
		return name
	}
	return name + "." + word
}

// sets lists the resource sets of a constraint, one argument each.
func (o *object) sets(sets []policy.ResourceSet) {
	for i, s := range sets {
		text := "[" + strings.Join(s.Resources, ", ") + "]" + s.IDRef
		for _, a := range setArguments(&s).listed() {
			text += " " + a.name + "=" + a.value
		}
		o.arg("set."+strconv.Itoa(i+1), text)
	}
}

// ruleText writes a rule as its "when", with role and score behind.
func ruleText(r policy.Rule) string {
	if r.IDRef != "" {
		return "id-ref " + r.IDRef
	}
	text := whenText(r)
	if r.Role != "" {
		text += " role=" + r.Role
	}
	if r.ScoreAttribute != "" {
		text += " score=node.attr." + r.ScoreAttribute
	}
	if r.Score != "" {
		text += " score=" + r.Score
	}
	return text
}

// whenText writes the conditions of a rule in the language of "when".
func whenText(r policy.Rule) string { return when.Text(r, operandText) }

// operandText preserves the type of a comparison: a number without quotes has the type "number".
func operandText(t policy.AttributeTest) string {
	text := quoted(t.Value)
	switch {
	case t.ValueSource == "param" || t.ValueSource == "meta":
		text = t.ValueSource + "." + t.Value
	case t.Type == "number" && plainNumber(t.Value):
		return t.Value
	}
	if t.Type == "" {
		return text
	}
	return t.Type + "(" + text + ")"
}
