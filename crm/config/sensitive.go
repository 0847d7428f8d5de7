package config

import (
	"bytes"
	"slices"
	"strings"

	"github.com/zclconf/go-cty/cty"
	"github.com/zclconf/go-cty/cty/convert"

	"github.com/holdfast-ha/holdfast/crm/internal/access/secretref"
)

// Sensitive are the values of a configuration's sensitive variables, and of the parameters that
// are made from them. The replicated policy has such a parameter as plain text, without a mark.
type Sensitive struct {
	variables  []string // of a list or a map, each element
	parameters []string
}

// SensitiveIn reads them from a configuration. That is quick if it has no such variable.
func SensitiveIn(set Set) *Sensitive {
	s := &Sensitive{}
	if slices.ContainsFunc(set.Documents, func(d Document) bool { return bytes.Contains(d.Text, []byte("sensitive")) }) {
		Decode(set, Options{NoLints: true, Former: func(_, _ string) bool { return true }, sensitive: s})
	}
	return s
}

// All lists the values.
func (s *Sensitive) All() []string { return slices.Concat(s.variables, s.parameters) }

// Within lists what a program that gets these parameters must not repeat: each one that is made
// from a sensitive variable, and the values of the variables in it.
func (s *Sensitive) Within(params map[string]string) []string {
	var values []string
	for _, param := range params {
		text, _, _ := secretref.Parse(param)
		if !slices.Contains(s.parameters, text) {
			continue
		}
		values = append(values, text)
		for _, v := range s.variables {
			if strings.Contains(text, v) {
				values = append(values, v)
			}
		}
	}
	return values
}

// addVariable notes a variable's value. s is nil if nobody has asked.
func (s *Sensitive) addVariable(value cty.Value) {
	if s == nil {
		return
	}
	value, _ = value.UnmarkDeep()
	for _, v := range cty.DeepValues(value) {
		if text, err := convert.Convert(v, cty.String); err == nil && text.IsKnown() && !text.IsNull() && text.AsString() != "" {
			s.variables = append(s.variables, text.AsString())
		}
	}
}

// addParameter notes the value of a masked parameter, unless it only names a secret.
func (s *Sensitive) addParameter(value scalar) {
	if s != nil && !value.ref && value.text != "" && !slices.Contains(s.parameters, value.text) {
		s.parameters = append(s.parameters, value.text)
	}
}
