package crmsh

import (
	"cmp"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/policy"
)

func (l *line) location() error {
	c, b := l.Constraint.Location, newBlock("location", l.ID)
	b.optional("rsc-pattern", c.Pattern)
	b.name("resource", c.Resource, "")
	b.resourceSets(c.Sets)
	b.optional("role", c.Role, "resource-discovery", c.Discovery)
	b.name("node", c.Node, "")
	b.score(c.Score)
	b.rules(c.Rules)
	return l.add(b)
}

func (l *line) colocation() error {
	c, b := l.Constraint.Colocation, newBlock("colocation", l.ID)
	b.name("resource", c.Resource, c.ResourceRole)
	b.name("with", c.With, c.WithRole)
	b.resourceSets(c.Sets)
	b.score(c.Score)
	b.optional("node-attribute", c.NodeAttribute, "influence", c.Influence)
	return l.add(b)
}

func (l *line) order() error {
	c, b := l.Constraint.Order, newBlock("order", l.ID)
	b.optional("kind", c.Kind)
	b.score(c.Score)
	b.name("first", c.First, c.FirstAction)
	b.name("then", c.Then, c.ThenAction)
	b.resourceSets(c.Sets)
	b.optional("symmetrical", c.Symmetrical, "require-all", c.RequireAll)
	return l.add(b)
}

func (l *line) ticket() error {
	c, b := l.Constraint.Ticket, newBlock("ticket", l.ID)
	b.set("ticket", c.Ticket)
	b.name("resource", c.Resource, c.ResourceRole)
	b.resourceSets(c.Sets)
	b.optional("loss-policy", c.LossPolicy)
	return l.add(b)
}

// name adds an argument that refers to an object, unless the name is empty.
func (b *block) name(argument, name, suffix string) {
	if name != "" {
		b.raw(argument, reference(name, suffix))
	}
}

func (b *block) resourceSets(sets []policy.ResourceSet) {
	for _, s := range sets {
		c := newBlock("set")
		c.raw("resources", references(s.Resources))
		c.optional("role", s.Role, "action", s.Action, "sequential", s.Sequential, "require-all", s.RequireAll, "ordering", s.Ordering, "kind", s.Kind)
		c.score(s.Score)
		b.inner(c)
	}
}

// signs are HCL's comparison operators.
var signs = map[string]string{"eq": "==", "ne": "!=", "lt": "<", "lte": "<=", "gt": ">", "gte": ">="}

func (b *block) rules(rules []policy.Rule) {
	for _, r := range rules {
		c := newBlock("rule")
		c.optional("id", r.ID, "id-ref", r.IDRef, "role", r.Role)
		c.score(r.Score)
		if r.ScoreAttribute != "" {
			c.raw("score", attributeText(r.ScoreAttribute))
		}
		if r.IDRef == "" {
			c.raw("when", when(r))
		}
		b.inner(c)
	}
}

func when(r policy.Rule) string {
	parts := lists.Map(r.Conditions, condition)
	if r.BooleanOp == "or" {
		return strings.Join(parts, " || ")
	}
	return strings.Join(parts, " && ")
}

func condition(c policy.Condition) string {
	switch {
	case c.Rule != nil:
		return "(" + when(*c.Rule) + ")"
	case c.Date != nil:
		return dateCondition(*c.Date)
	case c.Op != nil:
		return "op(" + object([]policy.Pair{{Name: "name", Value: c.Op.Name}, {Name: "interval", Value: c.Op.Interval}}) + ")"
	case c.Resource != nil:
		field := func(name string, value *string) policy.Pair {
			return policy.Pair{Name: name, Value: *cmp.Or(value, new(string))}
		}
		return "rsc(" + object([]policy.Pair{field("class", c.Resource.Class), field("provider", c.Resource.Provider), field("type", c.Resource.Type)}) + ")"
	}
	return comparison(*c.Attribute)
}

func comparison(t policy.AttributeTest) string {
	subject, value := attributeText(t.Attribute), literal(t.Value)
	switch {
	case t.Operation == "defined":
		return "defined(" + subject + ")"
	case t.Operation == "not_defined":
		return "!defined(" + subject + ")"
	case t.ValueSource != "":
		value = t.ValueSource + "." + reference(t.Value, "")
	case t.Type != "":
		value = quote(t.Value)
	}
	if t.Type != "" {
		value = t.Type + "(" + value + ")"
	}
	return subject + " " + signs[t.Operation] + " " + value
}

func dateCondition(t policy.DateTest) string {
	switch {
	case t.HasSpec:
		return "date_spec(" + object(t.Spec) + ")"
	case t.HasDuration:
		return "date_for(" + quote(t.Start) + ", " + object(t.Duration) + ")"
	case t.End == "":
		return "date_after(" + quote(t.Start) + ")"
	case t.Start == "":
		return "date_before(" + quote(t.End) + ")"
	}
	return "date_between(" + quote(t.Start) + ", " + quote(t.End) + ")"
}

// object writes the pairs that have a value as an HCL object.
func object(pairs []policy.Pair) string {
	var fields []string
	for _, p := range pairs {
		if p.Value != "" {
			fields = append(fields, p.Name+" = "+quote(p.Value))
		}
	}
	return "{ " + strings.Join(fields, ", ") + " }"
}

// attributeText is the subject of a condition.
func attributeText(name string) string {
	known := []string{"#uname", "node.name", "#id", "node.id", "#kind", "node.kind", "#is_dc", "node.is_dc", "#cluster-name", "cluster.name", "#site-name", "site.name", "#role", "role", "#ra-version", "agent.version"}
	if i := slices.Index(known, name); i >= 0 && i%2 == 0 {
		return known[i+1]
	}
	if isIdentifier(name) {
		return "node.attr." + name
	}
	return "node.attr[" + quote(name) + "]"
}
