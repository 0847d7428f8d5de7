package crmsh

import (
	"github.com/holdfast-ha/holdfast/crm/internal/language/when"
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

func (b *block) rules(rules []policy.Rule) {
	for _, r := range rules {
		c := newBlock("rule")
		c.optional("id", r.ID, "id-ref", r.IDRef, "role", r.Role)
		c.score(r.Score)
		if r.ScoreAttribute != "" {
			c.raw("score", when.Subject(r.ScoreAttribute))
		}
		if r.IDRef == "" {
			c.raw("when", when.Text(r, operand))
		}
		b.inner(c)
	}
}

// operand writes a number without quotes unless the command names a type, so the comparison is numeric.
func operand(t policy.AttributeTest) string {
	value := literal(t.Value)
	switch {
	case t.ValueSource != "":
		value = t.ValueSource + "." + reference(t.Value, "")
	case t.Type != "":
		value = quote(t.Value)
	}
	if t.Type == "" {
		return value
	}
	return t.Type + "(" + value + ")"
}
