package plain

import (
	"regexp"
	"strings"
	"sync"
)

// sequences are a terminal's control sequences (ECMA-48): strings with their
// end, such as a window's title; control sequences, such as colours; and those
// of two characters. Of a string without an end only the beginning goes: what
// follows may be meant to be read.
var sequences = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile("\x1b[\\]PX^_][^\x07\x1b\n]*(?:\x07|\x1b\\\\)" +
		"|(?:\x1b\\[|\u009b)[0-?]*[ -/]*[@-~]" +
		"|\x1b[ -/]*[0-~]")
})

// Line makes one printable line of at most so many bytes. Control sequences are
// left out, other characters that cannot be printed become blanks.
func Line(text string, most int) string {
	text = OneLine(text)
	if len(text) > most {
		const more = "…"
		text = strings.ToValidUTF8(text[:max(most-len(more), 0)], "") + more
	}
	return text
}
