package config

import (
	"regexp"
	"strings"
	"sync"
	"unicode/utf8"

	"github.com/holdfast-ha/holdfast/internal/secretive"
)

// assignment is NAME = "TEXT" in a line of a document.
var assignment = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`([\pL_][\pL\pN_-]*)(\s*=\s*")((?:[^"\\]|\\.)*)`)
})

// withoutSecrets is a source line, in the block called context, as a diagnostic
// may show it: what a diff hides is covered, letter by letter, so that columns
// and offsets stay true.
func withoutSecrets(line, context string) string {
	address := strings.HasPrefix(context, `alert "webhook"`) || strings.HasPrefix(context, `alert "otlp"`)
	return assignment().ReplaceAllStringFunc(line, func(found string) string {
		part := assignment().FindStringSubmatch(found)
		name, text := part[1], part[3]
		if strings.Contains(text, "${") || !secretive.Name(name) && !secretive.Value(text) && !(address && name == "url") {
			return found
		}
		return name + part[2] + strings.Map(cover, text)
	})
}

// cover is a sign as long as the letter that it hides.
func cover(letter rune) rune {
	return [...]rune{'*', '*', '·', '•', '𐩐'}[max(utf8.RuneLen(letter), 0)]
}
