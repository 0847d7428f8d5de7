package config

import (
	"regexp"
	"strings"
	"sync"
	"unicode"
	"unicode/utf8"

	"github.com/holdfast-ha/holdfast/internal/secretive"
)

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

// A line that begins with the name of a password may have gone wrong in any way after it.
var (
	leadingName = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^(\s*([\pL_][\pL\pN_-]*)[\s=:]+(?:secret\()?)(.*)$`) })
	wellFormed  = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`^("?[\w.-]+"?\)|"?(\$\{)?(var|local|each)\.[\w.-]+(\}")?)\s*((#|//).*)?$`)
	}) // after "=" or "secret("
	quotation = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`"[^"]+"`) })
)

// withoutSlip covers the value on such a line, and where the text of an error quotes from it.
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

// cover is a sign as long as the letter that it hides.
func cover(letter rune) rune {
	return [...]rune{'*', '*', '·', '•', '𐩐'}[max(utf8.RuneLen(letter), 0)]
}
