package crmsh

import (
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/config/hclformat"
	"github.com/holdfast-ha/holdfast/crm/internal/access/secretref"
	"github.com/holdfast-ha/holdfast/crm/internal/language/when"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/policy"
)

// block is an HCL block in the making.
type block struct {
	head  string // `resource "vip" "ip"`
	lines []string
}

func newBlock(kind string, labels ...string) *block {
	b := &block{head: kind}
	for _, l := range labels {
		b.head += " " + quote(l)
	}
	return b
}

// set adds an argument whose value is text.
func (b *block) set(name, value string) { b.raw(name, literal(value)) }

// raw adds an argument whose value is an expression.
func (b *block) raw(name, expression string) {
	b.lines = append(b.lines, name+" = "+expression)
}

// inner adds a block, if it has anything in it.
func (b *block) inner(c *block) {
	if len(c.lines) > 0 || strings.HasPrefix(c.head, "op ") {
		b.lines = append(b.lines, c.text())
	}
}

// optional adds arguments, name and value in turn, except those that are empty.
func (b *block) optional(pairs ...string) {
	for i := 0; i < len(pairs); i += 2 {
		if pairs[i+1] != "" {
			b.set(pairs[i], pairs[i+1])
		}
	}
}

// sets adds each set as a block: params, meta, utilization, attributes.
func (b *block) sets(kind string, sets []policy.NVSet) {
	for _, s := range sets {
		c := newBlock(kind)
		c.fill(s)
		b.inner(c)
	}
}

// fill adds the contents of a set.
func (b *block) fill(s policy.NVSet) {
	b.optional("id", s.ID, "id-ref", s.IDRef)
	b.score(s.Score)
	b.rules(s.Rules)
	for _, p := range s.Pairs {
		b.pair(p)
	}
}

// pair adds an argument, or an nvpair block where an argument cannot express it.
func (b *block) pair(p policy.Pair) {
	value := literal(p.Value)
	if b.head == "params" {
		value = parameter(p.Value)
	}
	if simple(p) && !slices.Contains([]string{"id", "id-ref", "score"}, p.Name) {
		b.raw(p.Name, value)
		return
	}
	c := newBlock("nvpair")
	c.optional("id", p.ID, "id-ref", p.IDRef, "name", p.Name)
	if !p.NoValue {
		c.raw("value", value)
	}
	b.lines = append(b.lines, strings.TrimSpace(c.text()))
}

func simple(p policy.Pair) bool { return when.IsWord(p.Name) && p.ID == "" && !p.NoValue }

func (b *block) text() string {
	return string(config.Format([]byte(b.head + " {\n" + strings.Join(b.lines, "\n") + "\n}\n")))
}

// literal is a value as HCL: a number or truth value bare where that reads back
// as the same text.
func literal(value string) string {
	if value == "true" || value == "false" {
		return value
	}
	if n, err := strconv.ParseInt(value, 10, 64); err == nil && strconv.FormatInt(n, 10) == value {
		return value
	}
	return quote(value)
}

// parameter is literal for the value of a parameter, which "secret:NAME" takes
// from the nodes' secrets.
func parameter(value string) string {
	text, name, isRef := secretref.Parse(value)
	if isRef {
		return "secret(" + quote(name) + ")"
	}
	return literal(text)
}

// quote writes an HCL string in which nothing is a template.
func quote(text string) string { return hclformat.Quote(text) }

// reference is a name with an optional role or action, as HCL: db.Promoted.
func reference(name, suffix string) string {
	text := strings.TrimSuffix(name+"."+suffix, ".")
	if !when.IsWord(name) || suffix != "" && !when.IsWord(suffix) {
		return quote(text)
	}
	return text
}

func references(words []string) string {
	list := lists.Map(words, func(w string) string { return reference(w, "") })
	return "[" + strings.Join(list, ", ") + "]"
}

// score adds a score, unless it is empty.
func (b *block) score(value string) {
	if value == "INFINITY" || value == "-INFINITY" {
		b.raw("score", value)
		return
	}
	b.optional("score", value)
}
