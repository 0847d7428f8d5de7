package plain

import (
	"encoding/xml"
	"fmt"
	"regexp"
	"strings"
	"sync"
	"unicode"
)

// steers reports whether a character acts on a display and is not shown: a control character other than a tab or a
// line's end, or one that changes the direction of the text.
func steers(r rune) bool {
	return r != '\t' && r != '\n' && r != '\r' && (unicode.IsControl(r) || r > unicode.MaxLatin1 && unicode.In(r, unicode.Bidi_Control, unicode.Zl, unicode.Zp))
}

// colours are a terminal's sequences that set colours and styles.
var colours = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile("\x1b\\[[0-9;]*m") })

// Page makes finished HTML safe to show. Colours are left out, and other characters that steer a display become blanks.
// No character of the markup is touched.
func Page(html string) string {
	if !strings.ContainsFunc(html, steers) {
		return html
	}
	return strings.Map(func(r rune) rune {
		if steers(r) {
			return ' '
		}
		return r
	}, colours().ReplaceAllString(html, ""))
}

// Escaped shows the characters that steer a display as HCL writes them in a string, such as \u202e.
func Escaped(text string) string { return spelled(text, `\u%04x`) }

func spelled(text, format string) string {
	if !strings.ContainsFunc(text, steers) {
		return text
	}
	var b strings.Builder
	for _, r := range text {
		if steers(r) {
			fmt.Fprintf(&b, format, r)
		} else {
			b.WriteRune(r)
		}
	}
	return b.String()
}

// XML escapes a text for an attribute or an element. What XML cannot hold becomes U+FFFD. Other characters that steer
// a display are written as references, so a parser gets them and a terminal does not.
func XML(text string) string {
	var b strings.Builder
	_ = xml.EscapeText(&b, []byte(text)) // a strings.Builder takes everything
	return spelled(b.String(), "&#x%X;")
}
