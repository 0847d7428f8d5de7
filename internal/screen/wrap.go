package screen

import (
	"regexp"
	"strings"
	"sync"

	"github.com/apparentlymart/go-textseg/v17/textseg"
	"github.com/mattn/go-runewidth"
)

// colours take no room on a line.
var colours = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile("\x1b\\[[0-9;]*m") })

// Width is how many columns a text takes: some letters take two, and accents that
// are characters of their own take none.
func Width(text string) int {
	if strings.Contains(text, "\x1b") {
		text = colours().ReplaceAllString(text, "")
	}
	return runewidth.StringWidth(text)
}

// Wrap breaks a line between words, so that none is wider than limit. What follows the
// first part stands below its text, beside the bullet or in the same column. Only a word
// that has no room on any line is broken itself.
func Wrap(line string, limit int) []string { return wrap(line, limit, true) }

// wrap leaves words whole that are too long for any line, unless it may cut them.
func wrap(line string, limit int, mayCut bool) []string {
	limit = max(limit, 1)
	if Width(line) <= limit {
		return []string{line}
	}
	head, body := split(line, limit)
	indent := Width(head)
	if indent > limit/2 {
		indent = 0
	}
	var out []string
	now, room := head, limit-Width(head)
	next := func() {
		out = append(out, strings.TrimRight(now, " "))
		now, room = strings.Repeat(" ", indent), limit-indent
	}
	fresh := true // there is no word on the line that is being filled
	for _, word := range strings.SplitAfter(body, " ") {
		if !fresh && Width(strings.TrimSuffix(word, " ")) > room {
			next()
		}
		for mayCut && Width(strings.TrimSuffix(word, " ")) > room {
			part := cut(word, max(room, 1))
			now, word = now+part, word[len(part):]
			next()
		}
		now, room, fresh = now+word, room-Width(word), false
	}
	return append(out, strings.TrimRight(now, " "))
}

// column ends what stands in front of a text: indentation and a bullet, or the columns
// of a table, which two blanks divide.
var column = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^ *\* |^ +| {2,}`) })

// split takes what stands in front of the text off a line, as far as that leaves room.
func split(line string, limit int) (head, body string) {
	end := 0
	for _, at := range column().FindAllStringIndex(line, -1) {
		if at[1] < len(line) && (end == 0 && at[0] == 0 || Width(line[:at[1]]) <= limit/2) {
			end = at[1]
		}
	}
	return line[:end], line[end:]
}

// cut is the beginning of a word that takes so much room, with its colours. It is one
// letter at least.
func cut(word string, room int) string {
	end, taken := 0, 0
	for end < len(word) {
		if at := colours().FindStringIndex(word[end:]); at != nil && at[0] == 0 {
			end += at[1]
			continue
		}
		letter := firstLetter(word[end:])
		if w := runewidth.StringWidth(letter); taken > 0 && taken+w > room {
			break
		}
		taken += runewidth.StringWidth(letter)
		end += len(letter)
	}
	return word[:end]
}

// firstLetter is a character with the accents and joined characters that belong to it.
func firstLetter(text string) string {
	n, _, err := textseg.ScanGraphemeClusters([]byte(text), true)
	if err != nil || n == 0 {
		return text[:1]
	}
	return text[:n]
}
