package cib

import (
	"fmt"
	"slices"

	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/policy"
)

func (in *importer) constraints(c *policy.Config, parent *element) {
	c.Constraints = slices.Grow(c.Constraints, len(parent.children))
	for _, e := range parent.children {
		switch e.name {
		case "rsc_location":
			for _, l := range in.locations(e) {
				c.Constraints = append(c.Constraints, policy.Constraint{Location: &l})
			}
		case "rsc_colocation":
			c.Constraints = append(c.Constraints, policy.Constraint{Colocation: in.colocation(e)})
		case "rsc_order":
			c.Constraints = append(c.Constraints, policy.Constraint{Order: in.order(e)})
		case "rsc_ticket":
			c.Constraints = append(c.Constraints, policy.Constraint{Ticket: in.ticket(e)})
		default:
			in.unknown(e, parent)
		}
	}
}

func (in *importer) colocation(e *element) *policy.Colocation {
	in.dropLifetime(e)
	return &policy.Colocation{
		ID:               e.attr("id"),
		Resource:         e.attr("rsc"),
		With:             e.attr("with-rsc"),
		ResourceRole:     e.attr("rsc-role"),
		WithRole:         e.attr("with-rsc-role"),
		Score:            e.attr("score"),
		NodeAttribute:    e.attr("node-attribute"),
		Influence:        e.attr("influence"),
		Sets:             in.resourceSets(e),
		Pos:              in.pos(e),
		ResourceInstance: e.attr("rsc-instance"),
		WithInstance:     e.attr("with-rsc-instance"),
	}
}

func (in *importer) order(e *element) *policy.Order {
	in.dropLifetime(e)
	return &policy.Order{
		ID:            e.attr("id"),
		First:         e.attr("first"),
		Then:          e.attr("then"),
		FirstAction:   e.attr("first-action"),
		ThenAction:    e.attr("then-action"),
		Kind:          e.attr("kind"),
		Score:         e.attr("score"),
		Symmetrical:   e.attr("symmetrical"),
		RequireAll:    e.attr("require-all"),
		Sets:          in.resourceSets(e),
		Pos:           in.pos(e),
		FirstInstance: e.attr("first-instance"),
		ThenInstance:  e.attr("then-instance"),
	}
}

func (in *importer) ticket(e *element) *policy.Ticket {
	return &policy.Ticket{
		ID:           e.attr("id"),
		Ticket:       e.attr("ticket"),
		Resource:     e.attr("rsc"),
		ResourceRole: e.attr("rsc-role"),
		LossPolicy:   e.attr("loss-policy"),
		Sets:         in.resourceSets(e),
		Pos:          in.pos(e),
	}
}

func (in *importer) resourceSets(parent *element) []policy.ResourceSet {
	var out []policy.ResourceSet
	for _, e := range parent.children {
		if e.name != "resource_set" {
			if e.name != "lifetime" && e.name != "rule" {
				in.unknown(e, parent)
			}
			continue
		}
		s := policy.ResourceSet{
			ID:         e.attr("id"),
			IDRef:      e.attr("id-ref"),
			Sequential: e.attr("sequential"),
			RequireAll: e.attr("require-all"),
			Ordering:   e.attr("ordering"),
			Action:     e.attr("action"),
			Role:       e.attr("role"),
			Score:      e.attr("score"),
			Kind:       e.attr("kind"),
			Pos:        in.pos(e),
		}
		s.Resources = in.references(e, "resource_ref")
		out = append(out, s)
	}
	return out
}

// dropLifetime reports a lifetime where it never had a meaning.
func (in *importer) dropLifetime(e *element) {
	if l := e.child("lifetime"); l != nil {
		in.fail(l, e.attr("id"), "<lifetime> applies only to location constraints: it is left out, and the constraint always applies")
	}
}

// locations reads one <rsc_location>. The old form with several rules gives one
// constraint for each rule, in their order.
func (in *importer) locations(e *element) []policy.Location {
	whole := policy.Location{
		ID:        e.attr("id"),
		Resource:  e.attr("rsc"),
		Pattern:   e.attr("rsc-pattern"),
		Sets:      in.resourceSets(e),
		Node:      e.attr("node"),
		Score:     e.attr("score"),
		Role:      e.attr("role"),
		Discovery: e.attr("resource-discovery"),
		Pos:       in.pos(e),
	}
	var lifetime []policy.Rule
	for _, c := range e.children {
		switch c.name {
		case "rule":
			whole.Rules = append(whole.Rules, in.rule(c))
		case "lifetime":
			lifetime = append(lifetime, lists.Map(c.all("rule"), in.rule)...)
		}
	}
	if len(lifetime) > 0 {
		limitToLifetime(&whole, lifetime)
	}
	return splitRules(whole)
}

// limitToLifetime makes a location hold only while one of the lifetime's rules
// does, by an "and" with what it said before.
func limitToLifetime(l *policy.Location, lifetime []policy.Rule) {
	while := lifetime[0]
	if len(lifetime) > 1 {
		while = policy.Rule{ID: l.ID + "-lifetime", BooleanOp: "or", Pos: l.Pos}
		for _, r := range lifetime {
			while.Conditions = append(while.Conditions, policy.Condition{Rule: &r})
		}
	}
	if len(l.Rules) == 0 {
		l.Rules = []policy.Rule{{
			ID: l.ID + "-rule", Score: l.Score, Pos: l.Pos,
			Conditions: []policy.Condition{{Attribute: &policy.AttributeTest{
				ID: l.ID + "-rule-node", Attribute: "#uname", Operation: "eq", Value: l.Node, HasValue: true,
			}}},
		}}
		l.Node, l.Score = "", ""
	}
	for i, r := range l.Rules {
		inner := policy.Rule{ID: r.ID + "-inner", BooleanOp: r.BooleanOp, Conditions: r.Conditions, Pos: r.Pos}
		r.BooleanOp = "and"
		r.Conditions = []policy.Condition{{Rule: &inner}, {Rule: &while}}
		l.Rules[i] = r
	}
}

func splitRules(whole policy.Location) []policy.Location {
	if len(whole.Rules) < 2 {
		return []policy.Location{whole}
	}
	out := make([]policy.Location, len(whole.Rules))
	for i, r := range whole.Rules {
		out[i] = whole
		out[i].Rules = []policy.Rule{r}
		if i > 0 {
			out[i].ID = fmt.Sprintf("%s-%d", whole.ID, i+1)
		}
	}
	return out
}
