package golden

import (
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/internal/lists"
)

// Fields renders a value on one line. It leaves out the fields of a struct that are unexported, zero or empty.
func Fields(value any) string {
	var b strings.Builder
	writeFields(&b, reflect.ValueOf(value))
	return b.String()
}

func writeFields(b *strings.Builder, v reflect.Value) {
	switch v.Kind() {
	case reflect.String:
		b.WriteString(v.String())
	case reflect.Slice:
		b.WriteByte('[')
		for i := range v.Len() {
			if i > 0 {
				b.WriteString(", ")
			}
			writeFields(b, v.Index(i))
		}
		b.WriteByte(']')
	case reflect.Struct:
		if moment, ok := v.Interface().(interface{ Unix() int64 }); ok {
			fmt.Fprint(b, moment.Unix()) // the text of a time depends on the local zone
			return
		}
		writeStruct(b, v)
	default:
		fmt.Fprint(b, v)
	}
}

func writeStruct(b *strings.Builder, v reflect.Value) {
	separator := ""
	b.WriteByte('{')
	for i := range v.NumField() {
		field := v.Field(i)
		isEmpty := field.IsZero() || (field.Kind() == reflect.Slice || field.Kind() == reflect.Map) && field.Len() == 0
		if isEmpty || !field.CanInterface() {
			continue
		}
		b.WriteString(separator + v.Type().Field(i).Name)
		if separator = " "; field.Kind() != reflect.Bool {
			b.WriteByte('=')
			writeFields(b, field)
		}
	}
	b.WriteByte('}')
}

// A Step is a node of a dependency graph.
type Step struct {
	ID     string
	After  []string
	Hidden bool // the step only passes on dependencies
}

// Steps renders a graph whose steps are listed after their predecessors, one line for each visible step. A line
// omits the predecessors that are implied by other predecessors.
func Steps(steps []Step) (lines []string) {
	standsFor := map[string][]string{}      // the visible steps that a dependency on a step means
	earlier := map[string]map[string]bool{} // all visible steps before a visible one
	for _, s := range steps {
		after := lists.FlatMap(s.After, func(id string) []string { return standsFor[id] })
		slices.Sort(after)
		if after = slices.Compact(after); s.Hidden {
			standsFor[s.ID] = after
			continue
		}
		implied := map[string]bool{}
		for _, id := range after {
			for first := range earlier[id] {
				implied[first] = true
			}
		}
		line := s.ID
		if after = slices.DeleteFunc(after, func(id string) bool { return implied[id] }); len(after) > 0 {
			line += " after " + strings.Join(after, ", ")
		}
		for _, id := range after {
			implied[id] = true
		}
		standsFor[s.ID], earlier[s.ID], lines = []string{s.ID}, implied, append(lines, line)
	}
	return lines
}
