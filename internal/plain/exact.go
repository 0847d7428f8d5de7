package plain

import (
	"bytes"
	"strconv"
	"strings"
	"unicode/utf8"
)

// Exact shows any bytes so that they can be told from all others: as they are if they are printable,
// and otherwise in quotes with Go's escapes. spaces is the white space that may stand within them.
func Exact(b []byte, spaces string) string {
	odd := func(r rune) bool { return (r == ' ' || !strconv.IsPrint(r)) && !strings.ContainsRune(spaces, r) }
	if len(b) == 0 || b[0] == '"' || b[0] == ' ' || b[len(b)-1] == ' ' || !utf8.Valid(b) || bytes.ContainsFunc(b, odd) {
		return strconv.Quote(string(b))
	}
	return string(b)
}

// Word is [Exact] for a name among other words.
func Word(b []byte) string { return Exact(b, "") }
