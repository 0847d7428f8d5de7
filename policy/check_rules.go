package policy

import (
	"strings"
	"time"
)

// rules warns of conditions that can never hold because they are written
// wrongly: a decision takes them as not met.
func (k *checker) rules(owner string, pos Pos, rules []Rule) {
	for i := range rules {
		k.rule(owner, pos, &rules[i], 0)
	}
}

func (k *checker) rule(owner string, pos Pos, r *Rule, depth int) {
	if r.IDRef != "" || depth > maxRuleDepth {
		return
	}
	if len(r.Conditions) == 0 {
		k.warnf(owner, pos, "rule %q of %q has no condition: it always applies", r.ID, owner)
	}
	for i := range r.Conditions {
		c := &r.Conditions[i]
		switch {
		case c.Rule != nil:
			k.rule(owner, pos, c.Rule, depth+1)
		case c.Attribute != nil:
			k.attributeTest(owner, pos, c.Attribute)
		case c.Date != nil:
			k.dateTest(owner, pos, c.Date)
		}
	}
}

func (k *checker) attributeTest(owner string, pos Pos, t *AttributeTest) {
	switch strings.ToLower(t.Operation) {
	case "defined", "not_defined":
	case "eq", "ne", "lt", "lte", "gt", "gte":
		if !t.HasValue {
			k.warnf(owner, pos, "the test of %q in %q has no value to compare with: it is never met", t.Attribute, owner)
		}
	default:
		k.warnf(owner, pos, "operation %q in %q is unknown: the test is never met; use eq, ne, lt, lte, gt, gte, defined or not_defined", t.Operation, owner)
	}
}

func (k *checker) dateTest(owner string, pos Pos, t *DateTest) {
	for _, s := range []string{t.Start, t.End} {
		if _, ok := parseDate(s, time.Unix(0, 0).UTC()); s != "" && !ok {
			k.warnf(owner, pos, "date %q in %q is not an ISO 8601 date: the test is never met", s, owner)
		}
	}
	switch strings.ToLower(t.Operation) {
	case "", "in_range", "gt", "lt", "date_spec":
	default:
		k.warnf(owner, pos, "date operation %q in %q is unknown: the test is never met; use in_range, gt, lt or date_spec", t.Operation, owner)
	}
}
