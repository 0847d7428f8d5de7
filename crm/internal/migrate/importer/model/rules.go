package model

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/policy"
)

// maxNesting bounds the depth of a rule expression.
const maxNesting = 32

var comparisons = map[string]string{
	"eq": "eq", "ne": "ne", "lt": "lt", "lte": "lte", "gt": "gt", "gte": "gte",
	"==": "eq", "!=": "ne", "<": "lt", "<=": "lte", ">": "gt", ">=": "gte",
}

var (
	valueTypes = []string{"string", "number", "integer", "version"}
	dateFields = []string{"years", "months", "weeks", "days", "hours", "minutes", "seconds", "monthdays", "weekdays", "yeardays", "weekyears"}
)

// Expression consumes the conditions of a rule, in the syntax of crmsh or of pcs,
// and stops at the first word that cannot continue them. As in pcs, "and" and "or"
// bind equally, from left to right.
func (w *Words) Expression(r *policy.Rule) error { return w.expression(r, 0) }

func (w *Words) expression(r *policy.Rule, depth int) error {
	for {
		if depth > maxNesting {
			return fmt.Errorf("a rule is nested more than %d levels deep", maxNesting)
		}
		c, err := w.condition(depth)
		if err != nil {
			return err
		}
		r.Conditions = append(r.Conditions, c)
		if !w.At("and", "or") {
			return nil
		}
		joint := strings.ToLower(w.Next())
		if r.BooleanOp != "" && r.BooleanOp != joint {
			r.Conditions = []policy.Condition{{Rule: &policy.Rule{BooleanOp: r.BooleanOp, Conditions: r.Conditions}}}
			depth++
		}
		r.BooleanOp = joint
	}
}

func (w *Words) condition(depth int) (policy.Condition, error) {
	compares := len(*w) > 1 && comparisons[(*w)[1]] != ""
	switch {
	case w.Take("("):
		return w.parenthesised(depth + 1)
	case w.At("defined", "not_defined") && len(*w) > 1:
		return policy.Condition{Attribute: &policy.AttributeTest{Operation: strings.ToLower(w.Next()), Attribute: w.Next()}}, nil
	case w.Take("date"), w.At("date-spec"):
		return w.date()
	case !compares && w.Take("resource"):
		return policy.Condition{Resource: agentTest(w.Next())}, nil
	case !compares && w.Take("op"):
		t := &policy.OpTest{Name: w.Next()}
		w.Fill(Fields{"interval": &t.Interval})
		return policy.Condition{Op: t}, nil
	}
	return w.comparison()
}

func (w *Words) parenthesised(depth int) (policy.Condition, error) {
	inner := &policy.Rule{}
	if err := w.expression(inner, depth); err != nil {
		return policy.Condition{}, err
	}
	if !w.Take(")") {
		return policy.Condition{}, errors.New(`a ")" is missing in the rule`)
	}
	if len(inner.Conditions) == 1 {
		return inner.Conditions[0], nil
	}
	return policy.Condition{Rule: inner}, nil
}

// comparison reads "ping number:lte 0" (crmsh) or "ping lte number 0" (pcs).
func (w *Words) comparison() (policy.Condition, error) {
	typed := strings.Join((*w)[:min(3, len(*w))], " ")
	t := &policy.AttributeTest{Attribute: w.Next(), HasValue: true}
	op := strings.ToLower(w.Next())
	if kind, bare, ok := strings.Cut(op, ":"); ok && slices.Contains(valueTypes, kind) {
		t.Type, op = kind, bare
	} else if w.At(valueTypes...) && len(*w) > 1 && !slices.Contains([]string{"and", "or", ")", "rule"}, (*w)[1]) {
		t.Type = strings.ToLower(w.Next())
	}
	if t.Operation = comparisons[op]; t.Operation == "" || !w.More() {
		return policy.Condition{}, fmt.Errorf("%q is not a condition: write ATTRIBUTE eq VALUE (or ne, lt, lte, gt, gte), defined ATTRIBUTE or not_defined ATTRIBUTE", typed)
	}
	t.Value = w.Next()
	if source, name, ok := strings.Cut(t.Value, "{"); ok && (source == "param" || source == "meta") {
		t.ValueSource, t.Value = source, strings.TrimSuffix(name, "}")
	}
	return policy.Condition{Attribute: t}, nil
}

func (w *Words) date() (policy.Condition, error) {
	t := &policy.DateTest{}
	switch {
	case w.Take("gt"):
		t.Operation, t.Start = "gt", strings.TrimPrefix(w.Next(), "start=")
	case w.Take("lt"):
		t.Operation, t.End = "lt", strings.TrimPrefix(w.Next(), "end=")
	case w.Take("spec", "date_spec", "date-spec"):
		t.Operation, t.HasSpec, t.Spec = "date_spec", true, w.Pairs(dateFields...)
	case w.Take("in", "in_range"):
		if !w.AtPair() && !w.At("to") {
			t.Start = w.Next()
		}
		if w.Take("to") && !w.Take("duration") {
			t.End = w.Next()
		}
		w.Fill(Fields{"start": &t.Start, "end": &t.End})
		t.Operation, t.Duration = "in_range", w.Pairs(dateFields...)
		t.HasDuration = len(t.Duration) > 0
	}
	if t.Start+t.End == "" && len(t.Spec) == 0 {
		return policy.Condition{}, errors.New("a date condition must be date lt END, date gt START, date in start=START end=END, or date spec hours=9-16")
	}
	return policy.Condition{Date: t}, nil
}

// agentTest reads [CLASS]:[PROVIDER]:[TYPE].
func agentTest(word string) *policy.ResourceTest {
	t := &policy.ResourceTest{}
	fields := []**string{&t.Class, &t.Provider, &t.Type}
	for i, part := range strings.SplitN(word, ":", len(fields)) {
		if part != "" {
			*fields[i] = &part
		}
	}
	return t
}
