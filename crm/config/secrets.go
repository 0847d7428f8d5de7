package config

import (
	"bytes"
	"regexp"
	"slices"
	"strings"
	"sync"
	"unicode"
	"unicode/utf8"

	"github.com/zclconf/go-cty/cty"
	"github.com/zclconf/go-cty/cty/convert"

	"github.com/holdfast-ha/holdfast/crm/internal/access/secretref"
	"github.com/holdfast-ha/holdfast/internal/secretive"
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

// Hide masks, in a comment on this configuration, the values that a diff would hide.
func (d *Decoded) Hide(remark string) string {
	remark = secretive.Remark(remark)
	for _, o := range d.objects() {
		for _, a := range o.args {
			text, _, isRef := secretref.Parse(a.value)
			if a.masked && !isRef && text != "" {
				remark = hideWord(remark, text)
			}
		}
	}
	return remark
}

// hideWord hides a value. A short one is hidden only as a whole word, since it may be a part of other words.
func hideWord(text, value string) string {
	if len(value) > 3 {
		return strings.ReplaceAll(text, value, secretive.Hidden)
	}
	words := strings.Split(text, " ")
	for i, w := range words {
		bare := strings.Trim(w[strings.IndexByte(w, '=')+1:], `.,;:!?()'"`)
		if bare == value {
			words[i] = strings.Replace(w, value, secretive.Hidden, 1)
		}
	}
	return strings.Join(words, " ")
}

// assignment is NAME = "TEXT" in a line of a document.
var assignment = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`([\pL_][\pL\pN_-]*)(\s*=\s*(?:secret\()?")((?:[^"\\]|\\.)*)`)
})

// withoutSecrets is a source line, in the block called context, as a diagnostic
// may show it: what a diff hides is covered, letter by letter, so that columns
// and offsets stay true.
func withoutSecrets(line, context string) string {
	address := strings.HasPrefix(context, `alert "webhook"`) || strings.HasPrefix(context, `alert "otlp"`)
	return assignment().ReplaceAllStringFunc(line, func(found string) string {
		part := assignment().FindStringSubmatch(found)
		name, text := part[1], part[3]
		if strings.HasSuffix(part[2], `("`) && !secretive.Value(text) { // the name of a secret
			return found
		}
		if strings.Contains(text, "${") || !secretive.Name(name) && !secretive.Value(text) && !(address && name == "url") {
			return found
		}
		return name + part[2] + strings.Map(cover, text)
	})
}

// A line with an error may begin with the name of a password, and have any syntax after it.
var (
	leadingName = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^(\s*([\pL_][\pL\pN_-]*)[\s=:]+(?:secret\()?)(.*)$`) })
	wellFormed  = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`^("?[\w.-]+"?\)|"?(\$\{)?(var|local|each)\.[\w.-]+(\}")?)\s*((#|//).*)?$`)
	}) // after "=" or "secret("
	quotation = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`"[^"]+"`) })
)

// withoutSlip masks the value on such a line, and in the error's text if that quotes it.
func withoutSlip(line, text string) (string, string) {
	part := leadingName().FindStringSubmatch(line)
	if part == nil || !secretive.Name(part[2]) || wellFormed().MatchString(part[3]) || strings.HasSuffix(strings.TrimSpace(line), "{") {
		return line, text
	}
	text = quotation().ReplaceAllStringFunc(text, func(q string) string {
		if inner := q[1 : len(q)-1]; inner != part[2] && strings.Contains(part[3], inner) && strings.ContainsFunc(inner, unicode.IsLetter) {
			return `"***"`
		}
		return q
	})
	return part[1] + strings.Map(func(r rune) rune {
		if r == '"' {
			return r
		}
		return cover(r)
	}, part[3]), text
}

// cover is a masking character with as many bytes as the letter.
func cover(letter rune) rune {
	return [...]rune{'*', '*', '·', '•', '𐩐'}[max(utf8.RuneLen(letter), 0)]
}
