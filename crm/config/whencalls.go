package config

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/zclconf/go-cty/cty"

	"github.com/holdfast-ha/holdfast/crm/internal/language/syntax"
	"github.com/holdfast-ha/holdfast/policy"
)

// call reads defined(), rsc(), op() and the date functions.
func (w *whenReader) call(x *hclsyntax.FunctionCallExpr) (policy.Condition, bool) {
	switch x.Name {
	case "defined":
		return w.defined(x)
	case "rsc":
		return w.rsc(x)
	case "op":
		return w.op(x)
	case "date_after", "date_before", "date_between", "date_for", "date_spec":
		return w.date(x)
	}
	known := []string{"defined", "rsc", "op", "date_after", "date_before", "date_between", "date_for", "date_spec"}
	return policy.Condition{}, w.errorf(x.NameRange, syntax.WrongCondition, "Unknown condition", "there is no condition %s().%s", x.Name, orKnown(x.Name, known))
}

func (w *whenReader) defined(x *hclsyntax.FunctionCallExpr) (policy.Condition, bool) {
	if len(x.Args) != 1 {
		return policy.Condition{}, w.errorf(x.Range(), syntax.WrongCondition, "Wrong call", "defined() takes one attribute, for example defined(node.attr.pingd)")
	}
	attr, ok := w.subject(unwrap(x.Args[0]))
	if !ok {
		return policy.Condition{}, w.unknownSubject(x.Args[0])
	}
	return policy.Condition{Attribute: &policy.AttributeTest{ID: w.nextID(), Attribute: attr, Operation: "defined"}}, true
}

// rsc reads rsc({ class = "ocf", provider = "heartbeat", type = "pgsql" }).
func (w *whenReader) rsc(x *hclsyntax.FunctionCallExpr) (policy.Condition, bool) {
	if !w.scope.agent {
		return policy.Condition{}, w.errorf(x.Range(), syntax.WrongCondition, "Wrong condition", "rsc() can be used in defaults and resources, not in %s", w.scope.name)
	}
	fields, ok := w.fields(x, "class", "provider", "type")
	test := &policy.ResourceTest{ID: w.nextID()}
	for _, p := range fields {
		switch p.Name {
		case "class":
			test.Class = &p.Value
		case "provider":
			test.Provider = &p.Value
		case "type":
			test.Type = &p.Value
		}
	}
	return policy.Condition{Resource: test}, ok
}

// op reads op({ name = "monitor", interval = "10s" }).
func (w *whenReader) op(x *hclsyntax.FunctionCallExpr) (policy.Condition, bool) {
	if !w.scope.op {
		return policy.Condition{}, w.errorf(x.Range(), syntax.WrongCondition, "Wrong condition", "op() can be used in defaults \"op\" and in operations, not in %s", w.scope.name)
	}
	fields, ok := w.fields(x, "name", "interval")
	test := &policy.OpTest{ID: w.nextID()}
	for _, p := range fields {
		if p.Name == "name" {
			test.Name = p.Value
		} else {
			test.Interval = p.Value
		}
	}
	if ok && test.Name == "" {
		return policy.Condition{}, w.errorf(x.Range(), syntax.WrongCondition, "Wrong call", "op() needs a name, for example op({ name = \"monitor\" })")
	}
	return policy.Condition{Op: test}, ok
}

// fields reads the one argument of a call: an object with some of the names.
func (w *whenReader) fields(x *hclsyntax.FunctionCallExpr, names ...string) ([]policy.Pair, bool) {
	if len(x.Args) != 1 {
		return nil, w.errorf(x.Range(), syntax.WrongCondition, "Wrong call", "%s() takes one { … } with %s", x.Name, strings.Join(names, ", "))
	}
	return w.object(x.Args[0], x.Name, names)
}

// object reads { name = value, … }, checking the names.
func (w *whenReader) object(e hcl.Expression, call string, names []string) ([]policy.Pair, bool) {
	obj, ok := unwrap(e).(*hclsyntax.ObjectConsExpr)
	if !ok {
		return nil, w.errorf(e.Range(), syntax.WrongCondition, "Wrong call", "%s() takes a { … } with %s", call, strings.Join(names, ", "))
	}
	var out []policy.Pair
	good := true
	for _, item := range obj.Items {
		key, diags := item.KeyExpr.Value(w.b.ctx)
		if diags.HasErrors() || key.IsMarked() || key.IsNull() || !key.IsKnown() || key.Type() != cty.String {
			good = w.errorf(item.KeyExpr.Range(), syntax.WrongCondition, "Wrong call", "a plain name is needed here")
			continue
		}
		name := key.AsString()
		if !slices.Contains(names, name) {
			good = w.errorf(item.KeyExpr.Range(), syntax.UnknownArgument, "Unknown argument", "%s() has no %q.%s", call, name, orKnown(name, names))
			continue
		}
		s, ok := w.value(item.ValueExpr)
		good = good && ok
		out = append(out, policy.Pair{Name: name, Value: s.text})
	}
	if len(obj.Items) == 0 {
		good = w.errorf(e.Range(), syntax.WrongCondition, "Wrong call", "%s() needs at least one of %s", call, strings.Join(names, ", "))
	}
	return out, good
}

// specRanges are the parts of date_spec and the numbers that fit them; a high
// bound of 0 is open.
var specRanges = map[string][2]int{
	"years": {1, 0}, "months": {1, 12}, "monthdays": {1, 31}, "hours": {0, 23}, "minutes": {0, 59}, "seconds": {0, 59},
	"yeardays": {1, 366}, "weekyears": {1, 0}, "weeks": {1, 53}, "weekdays": {1, 7}, "moon": {0, 7},
}

var specNames = []string{"years", "months", "monthdays", "hours", "minutes", "seconds", "yeardays", "weekyears", "weeks", "weekdays", "moon"}

var lengthNames = []string{"years", "months", "weeks", "days", "hours", "minutes", "seconds"}

// dateForms are the calls as they should look.
var dateForms = map[string]string{
	"date_after": `date_after("2026-07-01")`, "date_before": `date_before("2026-07-01")`,
	"date_between": `date_between("2026-07-01", "2026-07-31")`, "date_for": `date_for("2026-07-01 20:00", { hours = 4 })`,
	"date_spec": `date_spec({ hours = "9-16", weekdays = "1-5" })`,
}

// date reads one of the date functions.
func (w *whenReader) date(x *hclsyntax.FunctionCallExpr) (policy.Condition, bool) {
	want := 1
	if x.Name == "date_between" || x.Name == "date_for" {
		want = 2
	}
	if len(x.Args) != want {
		return policy.Condition{}, w.errorf(x.Range(), syntax.WrongCondition, "Wrong call", "write it as %s", dateForms[x.Name])
	}
	test := &policy.DateTest{ID: w.nextID()}
	ok := true
	switch x.Name {
	case "date_after":
		test.Operation = "gt"
		test.Start, ok = w.moment(x.Args[0])
	case "date_before":
		test.Operation = "lt"
		test.End, ok = w.moment(x.Args[0])
	case "date_between":
		test.Operation = "in_range"
		var okEnd bool
		test.Start, ok = w.momentOrOpen(x.Args[0])
		test.End, okEnd = w.momentOrOpen(x.Args[1])
		ok = ok && okEnd
		if ok && test.Start == "" && test.End == "" {
			ok = w.errorf(x.Range(), syntax.WrongValue, "Wrong date", "date_between needs a start date or an end date")
		}
	case "date_for":
		test.Operation = "in_range"
		var okLength bool
		test.Start, ok = w.moment(x.Args[0])
		test.Duration, okLength = w.object(x.Args[1], "date_for", lengthNames)
		test.HasDuration, test.DurationID = true, test.ID+"-duration"
		ok = ok && okLength && w.lengths(x.Args[1], test.Duration)
	case "date_spec":
		test.Operation = "date_spec"
		test.Spec, ok = w.object(x.Args[0], "date_spec", specNames)
		test.HasSpec, test.SpecID = true, test.ID+"-spec"
		ok = ok && w.spec(x.Args[0], test.Spec)
	}
	return policy.Condition{Date: test}, ok
}

// momentForm is a date, optionally with a time and a zone. Patterns are made when
// they are needed, not at the start of every command.
var momentForm = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^(epoch|\d{4}-?\d{2}-?\d{2}|\d{4}-\d{3}|\d{4}-W\d{2}-\d)` +
		`([ T]\d{2}(:?\d{2}(:?\d{2})?)?\s*(Z|[+-]\s*\d{2}(:?\d{2})?)?)?$`)
})

func (w *whenReader) moment(e hcl.Expression) (string, bool) {
	s, ok := w.value(e)
	if ok && !momentForm().MatchString(s.text) {
		ok = w.errorf(e.Range(), syntax.WrongValue, "Wrong date", "%q is not a date; write for example \"2026-07-01\" or \"2026-07-01 20:00:00Z\"", s.text)
	}
	return s.text, ok
}

// momentOrOpen is a date, or "" for an end that is open.
func (w *whenReader) momentOrOpen(e hcl.Expression) (string, bool) {
	if v, diags := e.Value(nil); !diags.HasErrors() && v.RawEquals(cty.StringVal("")) {
		return "", true
	}
	return w.moment(e)
}

func (w *whenReader) lengths(e hcl.Expression, pairs []policy.Pair) bool {
	for _, p := range pairs {
		if _, err := strconv.Atoi(p.Value); err != nil {
			return w.errorf(e.Range(), syntax.WrongValue, "Wrong number", "%s = %q is not a whole number", p.Name, p.Value)
		}
	}
	return true
}

// specRange is "9", "9-16", "9-" or "-16".
var specRange = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^(\d+)$|^(\d*)-(\d*)$`)
})

func (w *whenReader) spec(e hcl.Expression, pairs []policy.Pair) bool {
	for _, p := range pairs {
		m := specRange().FindStringSubmatch(p.Value)
		limits := specRanges[p.Name]
		good := m != nil && p.Value != "-"
		for i := 1; good && i < len(m); i++ {
			if n, err := strconv.Atoi(m[i]); m[i] != "" && (err != nil || n < limits[0] || limits[1] > 0 && n > limits[1]) {
				good = false
			}
		}
		if !good {
			high := "…"
			if limits[1] > 0 {
				high = strconv.Itoa(limits[1])
			}
			return w.errorf(e.Range(), syntax.WrongValue, "Wrong date", "%s = %q: write a number or a range such as %q, within %d and %s", p.Name, p.Value,
				strconv.Itoa(limits[0])+"-"+strconv.Itoa(limits[0]+2), limits[0], high)
		}
	}
	return true
}
