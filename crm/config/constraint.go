package config

import (
	"cmp"
	"regexp"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/crm/internal/language/syntax"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/policy"
)

var asOrderKind = oneOf("Mandatory", "Optional", "Serialize")

func locationArguments(l *policy.Location) table {
	return table{arg("resource-discovery", &l.Discovery, oneOf("always", "never", "exclusive"))}
}

func colocationArguments(c *policy.Colocation) table {
	return table{
		arg("resource-instance", &c.ResourceInstance, asValue),
		arg("with-instance", &c.WithInstance, asValue),
		arg("score", &c.Score, asScore),
		arg("node-attribute", &c.NodeAttribute, asValue),
		arg("influence", &c.Influence, asBoolean),
	}
}

func orderArguments(o *policy.Order) table {
	return table{
		arg("first-instance", &o.FirstInstance, asValue),
		arg("then-instance", &o.ThenInstance, asValue),
		arg("kind", &o.Kind, asOrderKind),
		arg("score", &o.Score, asScore),
		arg("symmetrical", &o.Symmetrical, asBoolean),
		arg("require-all", &o.RequireAll, asBoolean),
	}
}

func ticketArguments(t *policy.Ticket) table {
	return table{arg("loss-policy", &t.LossPolicy, oneOf("stop", "demote", "fence", "freeze"))}
}

func setArguments(s *policy.ResourceSet) table {
	return table{
		arg("sequential", &s.Sequential, asBoolean),
		arg("require-all", &s.RequireAll, asBoolean),
		arg("ordering", &s.Ordering, oneOf("group", "listed")),
		arg("action", &s.Action, oneOf(actions...)),
		arg("role", &s.Role, asRole),
		arg("score", &s.Score, asScore),
		arg("kind", &s.Kind, asOrderKind),
	}
}

// location reads a location: which nodes a resource prefers, avoids or shuns.
func (d *decoder) location(b instance) {
	l := policy.Location{ID: b.name, Pos: posOf(b.head())}
	l.Pattern = b.text("rsc-pattern")
	d.checkPattern(b.block, "rsc-pattern", "!")
	if a := b.attr("resource"); a != nil {
		if t, ok := d.resolve(a.Expr, b.ctx, locatable, "resource"); ok {
			l.Resource, l.Role = t.means, t.role
			d.noAction(t)
		}
	}
	l.Sets = d.sets(b.block, b.name)
	if n := count(b.Body.Attributes["resource"] != nil, l.Pattern != "", len(l.Sets) > 0); n != 1 {
		d.errorf(b.head(), syntax.WrongBlock, "Wrong location", "a location must select its resources with exactly one of resource, rsc-pattern and set")
	}
	if a := b.attr("node"); a != nil {
		l.Node, _ = d.node(a.Expr, b.ctx)
		if b.Body.Attributes["score"] == nil {
			d.errorf(b.head(), syntax.MissingArgument, "Missing score", "a location with a node needs a score, for example score = 100 or score = -INFINITY")
		}
	}
	l.Score = b.score("score")
	l.Rules = d.rules(b.block, b.name, inLocation)
	if hasNode := b.Body.Attributes["node"] != nil; hasNode == (len(b.blocks("rule")) > 0) {
		d.errorf(b.head(), syntax.WrongBlock, "Wrong location", "a location must select its nodes either with node and score, or with rule {}")
	}
	if rules := b.blocks("rule"); len(rules) > 1 {
		d.warnf(rules[1].DefRange(), syntax.WithoutEffect, "Rule without effect", "only the first rule of a location is used: move this rule to a separate location")
	}
	l.Role = cmp.Or(b.role("role"), l.Role)
	locationArguments(&l).read(b.block)
	b.done()
	d.addLocation(l)
}

func count(all ...bool) int {
	return lists.Count(all, func(b bool) bool { return b })
}

// checkPattern reports a pattern that is no regular expression.
func (d *decoder) checkPattern(b *block, name, invert string) {
	s, ok := b.scalarOf(name)
	if !ok || s.text == "" {
		return
	}
	if _, err := regexp.CompilePOSIX(strings.TrimPrefix(s.text, invert)); err != nil {
		d.unfit(s, s.rng, syntax.WrongValue, "Wrong pattern", "%s is not a valid regular expression: %s", name, err)
	}
}

// ref reads an argument that names a resource.
func (d *decoder) ref(b *block, name string) (target, bool) {
	a := b.attr(name)
	if a == nil {
		return target{}, false
	}
	return d.resolve(a.Expr, b.ctx, placeable, "resource")
}

// colocation reads a colocation.
func (d *decoder) colocation(b instance) {
	c := policy.Colocation{ID: b.name, Pos: posOf(b.head())}
	resource, okResource := d.ref(b.block, "resource")
	with, okWith := d.ref(b.block, "with")
	if okResource && d.noAction(resource) {
		c.Resource, c.ResourceRole = resource.means, resource.role
	}
	if okWith && d.noAction(with) {
		c.With, c.WithRole = with.means, with.role
	}
	// A literal name cannot have a role behind it, so roles and actions have arguments of their own too.
	c.ResourceRole = cmp.Or(b.role("resource-role"), c.ResourceRole)
	c.WithRole = cmp.Or(b.role("with-role"), c.WithRole)
	if okResource && okWith {
		d.notSelf(with, resource.text, resource.means)
	}
	c.Sets = d.sets(b.block, b.name)
	d.pairOrSets(b.block, "resource", "with", len(c.Sets))
	colocationArguments(&c).read(b.block)
	b.done()
	d.addColocation(c)
}

// pairOrSets checks that a constraint has either two resources or sets.
func (d *decoder) pairOrSets(b *block, one, two string, sets int) {
	has := count(b.Body.Attributes[one] != nil, b.Body.Attributes[two] != nil)
	if sets > 0 && has == 0 || sets == 0 && has == 2 && len(b.blocks("set")) == 0 {
		return
	}
	d.errorf(b.head(), syntax.WrongBlock, "Wrong "+b.Type, "%s needs either %s and %s, or set {} blocks", article(b.Type), one, two)
}

// order reads an order.
func (d *decoder) order(b instance) {
	o := policy.Order{ID: b.name, Pos: posOf(b.head())}
	first, okFirst := d.ref(b.block, "first")
	then, okThen := d.ref(b.block, "then")
	if okFirst && d.noRole(first) {
		o.First, o.FirstAction = first.means, first.action
	}
	if okThen && d.noRole(then) {
		o.Then, o.ThenAction = then.means, then.action
	}
	o.FirstAction = cmp.Or(b.word("first-action", actions...), o.FirstAction)
	o.ThenAction = cmp.Or(b.word("then-action", actions...), o.ThenAction)
	if okFirst && okThen {
		d.notSelf(then, first.text, first.means)
		if o.ThenAction == "" && o.FirstAction != "" && o.FirstAction != "start" {
			d.warnf(then.rng, syntax.DoubtfulValue, "Inherited action", "%q without an action means %s.%s here, because it inherits the action of 'first'; to order the start action, write %s.start",
				then.text, then.text, o.FirstAction, then.text)
		}
	}
	o.Sets = d.sets(b.block, b.name)
	d.pairOrSets(b.block, "first", "then", len(o.Sets))
	orderArguments(&o).read(b.block)
	b.done()
	d.addOrder(o)
}

// ticket reads a ticket constraint.
func (d *decoder) ticket(b instance) {
	t := policy.Ticket{ID: b.name, Pos: posOf(b.head())}
	t.Ticket = b.required("ticket", `"app"`)
	b.checkTicketName(t.Ticket)
	if r, ok := d.ref(b.block, "resource"); ok && d.noAction(r) {
		t.Resource, t.ResourceRole = r.means, r.role
	}
	t.ResourceRole = cmp.Or(b.role("resource-role"), t.ResourceRole)
	t.Sets = d.sets(b.block, b.name)
	if count(b.Body.Attributes["resource"] != nil, len(b.blocks("set")) > 0) != 1 {
		d.errorf(b.head(), syntax.WrongBlock, "Wrong ticket", "a ticket needs either a resource or set {} blocks")
	}
	ticketArguments(&t).read(b.block)
	b.done()
	d.out.Policy.Constraints = append(d.out.Policy.Constraints, policy.Constraint{Ticket: &t})
}

// checkTicketName checks the value of the argument "ticket". An invalid name is only a warning, because earlier releases stored any name.
func (b *block) checkTicketName(name string) {
	if name != "" && !policy.ValidTicketName(name) {
		b.d.warnf(b.rangeOf("ticket"), syntax.WrongName, "Wrong name", "ticket %.40q cannot be granted: use at most 200 letters, digits, _ - . and : in its name", name)
	}
}

// sets reads the set blocks of a constraint.
func (d *decoder) sets(b *block, owner string) []policy.ResourceSet {
	var out []policy.ResourceSet
	for i, s := range b.blocks("set") {
		s.labels()
		out = append(out, d.set(s, numbered(owner+"-set", i)))
	}
	return out
}

func (d *decoder) set(b *block, id string) policy.ResourceSet {
	set := policy.ResourceSet{Pos: posOf(b.head())}
	if set.IDRef = b.text("id-ref"); set.IDRef != "" {
		b.done()
		return set
	}
	set.ID = cmp.Or(b.text("id"), id)
	set.Resources = b.members("resources", placeable, "resource")
	if b.Body.Attributes["resources"] != nil && len(set.Resources) == 0 && !d.found.HasErrors() {
		d.errorf(b.head(), syntax.MissingArgument, "Empty set", "a set needs at least one resource")
	}
	setArguments(&set).read(b)
	b.done()
	return set
}

// spread reads a spread: resources that keep away from each other. It makes
// one colocation for each pair, NAME-A-B, which the engine takes together.
func (d *decoder) spread(b instance) {
	var all []target
	if a := b.attr("resources"); a != nil {
		for _, e := range d.elements(a.Expr, b.ctx) {
			if t, ok := d.resolve(e, b.ctx, placeable, "resource"); ok && d.noAction(t) {
				all = append(all, t)
			}
		}
	}
	if a := b.Body.Attributes["resources"]; a == nil || len(all) < 2 && !d.found.HasErrors() {
		d.errorf(b.head(), syntax.WrongBlock, "Wrong spread", "a spread needs at least two resources: resources = [a, b, …]")
	}
	score := cmp.Or(b.score("score"), "-"+static.Infinity)
	if score[0] != '-' {
		d.errorf(b.Body.Attributes["score"].Expr.Range(), syntax.WrongValue, "Wrong score", "a spread needs a negative score; %s would place the resources on the same node", score)
	}
	b.done()
	for j := range all {
		for i := range j {
			id := b.name + "-" + all[i].text + "-" + all[j].text
			if d.declare(id, "colocation", id, all[j].rng) {
				d.addColocation(policy.Colocation{ID: id, Resource: all[j].means, With: all[i].means, Score: score, Spread: b.name, Pos: posOf(b.head())})
			}
		}
	}
}

// tag reads a tag: a name for several objects.
func (d *decoder) tag(b instance) {
	t := policy.Tag{ID: b.name, Pos: posOf(b.head())}
	t.Members = b.members("members", taggable, "object")
	b.done()
	d.out.Policy.Tags = append(d.out.Policy.Tags, t)
}
