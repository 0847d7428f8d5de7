package pcs

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer/model"
	"github.com/holdfast-ha/holdfast/policy"
)

const infinity = "INFINITY"

// checkScore gives a score its usual spelling; the default is INFINITY.
func checkScore(score *string) error {
	value, ok := model.Score(cmp.Or(*score, infinity))
	if !ok {
		return fmt.Errorf("%q is not a score: write a whole number, INFINITY or -INFINITY", *score)
	}
	*score = value
	return nil
}

// options reads the options of a constraint, among which a score may stand bare.
func (c *call) options(score *string, fields model.Fields) {
	fields["score"] = score
	c.Fill(fields)
	if value, ok := model.Score(c.Peek()); ok {
		*score = value
		c.Next()
	}
	c.Fill(fields)
}

func locationOf(subject string) policy.Location {
	if pattern, ok := strings.CutPrefix(subject, "regexp%"); ok {
		return policy.Location{Pattern: pattern}
	}
	return policy.Location{Resource: strings.TrimPrefix(strings.TrimPrefix(subject, "resource%"), "%")}
}

func (c *call) location() error {
	base := locationOf(c.Next())
	if c.Take("rule") {
		return c.locationRule(base)
	}
	avoids := c.At("avoids")
	if !c.Take("prefers", "avoids") || !c.More() {
		return usage("RESOURCE prefers|avoids NODE[=SCORE]…, or RESOURCE rule EXPRESSION")
	}
	for _, word := range c.Rest() {
		l := base
		l.Node, l.Score, _ = strings.Cut(word, "=")
		if err := checkScore(&l.Score); err != nil {
			return err
		}
		if avoids {
			l.Score = strings.TrimPrefix("-"+strings.TrimPrefix(l.Score, "+"), "--")
		}
		// It replaces what was said of this resource and node before.
		same := func(k policy.Constraint) bool {
			o := k.Location
			return o != nil && o.Resource == l.Resource && o.Pattern == l.Pattern && o.Node == l.Node
		}
		if l.Pattern != "" || slices.ContainsFunc(c.Cluster.ConstraintsOn(l.Resource), same) {
			c.Cluster.DeleteConstraints(same)
		}
		l.ID = c.Cluster.FreeID("location", l.Resource+l.Pattern, l.Node, l.Score)
		if err := c.Cluster.AddConstraint(policy.Constraint{Location: &l}); err != nil {
			return err
		}
	}
	return nil
}

func (c *call) locationAdd() error {
	if len(c.Words) < 3 {
		return usage("ID RESOURCE NODE SCORE")
	}
	id, l := c.Next(), locationOf(c.Next())
	l.ID, l.Node = id, c.Next()
	c.options(&l.Score, model.Fields{"resource-discovery": &l.Discovery})
	return cmp.Or(checkScore(&l.Score), c.Cluster.AddConstraint(policy.Constraint{Location: &l}))
}

func (c *call) locationRule(l policy.Location) error {
	var r policy.Rule
	l.ID = c.Cluster.FreeID("location", l.Resource+l.Pattern)
	c.Fill(model.Fields{
		"id": &r.ID, "role": &r.Role, "score": &r.Score, "score-attribute": &r.ScoreAttribute,
		"constraint-id": &l.ID, "resource-discovery": &l.Discovery,
	})
	if r.ScoreAttribute == "" && checkScore(&r.Score) != nil {
		r.ScoreAttribute, r.Score = r.Score, "" // pcs 0.9 took score=pingd
	}
	if err := c.rule(&r); err != nil {
		return err
	}
	r.Role = model.Role(r.Role)
	l.Rules = []policy.Rule{r}
	return c.Cluster.AddConstraint(policy.Constraint{Location: &l})
}

var ruleToken = model.Pattern(`"[^"]*"|'[^']*'|[()]|[^\s()]+`)

// rule reads an expression that is several arguments or, since pcs 0.12, one.
func (c *call) rule(r *policy.Rule) error {
	words := c.Rest()
	for _, word := range words {
		if len(words) > 1 && !strings.ContainsAny(word, "()") {
			c.Words = append(c.Words, word)
			continue
		}
		for _, token := range ruleToken().FindAllString(word, -1) {
			c.Words = append(c.Words, strings.Trim(token, `"'`))
		}
	}
	return c.Expression(r)
}

// addRule adds a rule to a location, as a location of its own. The first rule
// replaces the location's node and score.
func (c *call) addRule() error {
	id := c.Next()
	for _, k := range c.Cluster.Config.Constraints {
		if l := k.Location; l != nil && l.ID == id {
			if len(l.Rules) == 0 {
				c.Cluster.Delete(id)
				c.Words = slices.Insert(c.Words, 0, "constraint-id="+id)
			}
			return c.locationRule(policy.Location{Resource: l.Resource, Pattern: l.Pattern, Sets: l.Sets, Discovery: l.Discovery})
		}
	}
	return fmt.Errorf("the input defines no location %q", id)
}

// withRole reads "[ROLE] RESOURCE".
func (c *call) withRole() (resource, role string) {
	if c.At("master", "slave", "promoted", "unpromoted", "started", "stopped") && len(c.Words) > 1 && (!c.Cluster.Has(c.Peek()) || c.Cluster.Has(c.Words[1])) {
		role = c.Next()
	}
	return c.Next(), model.Role(role)
}

func (c *call) colocation() error {
	k := &policy.Colocation{}
	k.Resource, k.ResourceRole = c.withRole()
	c.Take("with") // optional in pcs 0.9
	if k.With, k.WithRole = c.withRole(); k.With == "" {
		return usage("[ROLE] RESOURCE with [ROLE] RESOURCE [SCORE]")
	}
	c.options(&k.Score, model.Fields{
		"id": &k.ID, "node-attribute": &k.NodeAttribute, "influence": &k.Influence, "rsc-role": &k.ResourceRole, "with-rsc-role": &k.WithRole,
	})
	if err := checkScore(&k.Score); err != nil {
		return err
	}
	k.ID = cmp.Or(k.ID, c.Cluster.FreeID("colocation", k.Resource, k.With, k.Score))
	return c.Cluster.AddConstraint(policy.Constraint{Colocation: k})
}

// withAction reads "[ACTION] RESOURCE".
func (c *call) withAction() (resource, action string) {
	action = "start"
	if c.At("start", "stop", "promote", "demote") {
		action = strings.ToLower(c.Next())
	}
	return c.Next(), action
}

func orderFields(o *policy.Order) model.Fields {
	return model.Fields{"id": &o.ID, "kind": &o.Kind, "symmetrical": &o.Symmetrical, "require-all": &o.RequireAll}
}

func (c *call) order() error {
	o := &policy.Order{}
	o.First, o.FirstAction = c.withAction()
	joined := c.Take("then")
	if o.Then, o.ThenAction = c.withAction(); !joined || o.Then == "" {
		return usage("[ACTION] RESOURCE then [ACTION] RESOURCE")
	}
	if o.FirstAction == "start" && o.ThenAction == "start" {
		o.FirstAction, o.ThenAction = "", ""
	}
	c.options(&o.Score, orderFields(o))
	c.Take("setoptions") // ignored by pcs 0.9
	for c.Fill(orderFields(o)); c.skipStray(); {
		c.Fill(orderFields(o))
	}
	if o.Kind, _ = model.OrderKind(o.Kind); o.Kind != "" {
		o.Score = ""
	}
	o.ID = cmp.Or(o.ID, c.Cluster.FreeID("order", o.First, o.Then, cmp.Or(o.Kind, o.Score, "mandatory")))
	return c.Cluster.AddConstraint(policy.Constraint{Order: o})
}

// sets reads "A B [OPTIONS] [set C D [OPTIONS]]… [setoptions]", and proposes a name.
func (c *call) sets(kind string) (sets []policy.ResourceSet, id string, err error) {
	for more := true; more; more = c.Take("set") {
		s := policy.ResourceSet{Resources: c.Names("set", "setoptions")}
		if len(s.Resources) == 0 {
			return nil, "", usage("RESOURCE… [OPTIONS] [set RESOURCE…]… [setoptions OPTIONS]")
		}
		c.Fill(model.SetFields(&s))
		sets = append(sets, s)
	}
	c.Take("setoptions")
	return sets, c.Cluster.FreeID(kind, "set", sets[0].Resources[0]), nil
}

func (c *call) colocationSets() (err error) {
	k := &policy.Colocation{}
	if k.Sets, k.ID, err = c.sets("colocation"); err != nil {
		return err
	}
	c.options(&k.Score, model.Fields{"id": &k.ID, "influence": &k.Influence})
	return cmp.Or(checkScore(&k.Score), c.Cluster.AddConstraint(policy.Constraint{Colocation: k}))
}

func (c *call) orderSets() (err error) {
	o := &policy.Order{}
	if o.Sets, o.ID, err = c.sets("order"); err != nil {
		return err
	}
	c.options(&o.Score, orderFields(o))
	o.Kind, _ = model.OrderKind(o.Kind)
	return c.Cluster.AddConstraint(policy.Constraint{Order: o})
}

func (c *call) ticket() error {
	t := &policy.Ticket{Ticket: c.Next()}
	if t.Resource, t.ResourceRole = c.withRole(); t.Resource == "" {
		return usage("TICKET [ROLE] RESOURCE")
	}
	t.ID = c.Cluster.FreeID("ticket", t.Ticket, t.Resource)
	c.Fill(model.Fields{"id": &t.ID, "loss-policy": &t.LossPolicy})
	return c.Cluster.AddConstraint(policy.Constraint{Ticket: t})
}

func (c *call) ticketSets() (err error) {
	t := &policy.Ticket{}
	if t.Sets, t.ID, err = c.sets("ticket"); err != nil {
		return err
	}
	c.Fill(model.Fields{"id": &t.ID, "loss-policy": &t.LossPolicy, "ticket": &t.Ticket})
	return c.Cluster.AddConstraint(policy.Constraint{Ticket: t})
}

func (c *call) deleteColocation() error {
	a, b := c.Next(), c.Next()
	c.Cluster.DeleteConstraints(func(k policy.Constraint) bool {
		o := k.Colocation
		return o != nil && b != "" && (o.Resource == a && o.With == b || o.Resource == b && o.With == a)
	})
	return nil
}

func (c *call) deleteOrders() error {
	for _, id := range c.Rest() {
		c.Cluster.DeleteConstraints(func(k policy.Constraint) bool { return k.Order != nil && model.DropMember(k, id) })
	}
	return nil
}
