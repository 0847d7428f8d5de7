package plain

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// longestWords is the longest line that [LastLines] gives whole.
const longestWords = 200

// LastLines are the last few different lines of a text that are not empty, as one. With them a
// program mostly says why it ended.
func LastLines(text string, most int) string {
	var last []string
	lines := strings.Split(text, "\n")
	for _, line := range slices.Backward(lines) {
		if len(last) == most {
			break
		}
		if line = Line(line, longestWords); line != "" && !slices.Contains(last, line) {
			last = append(last, line)
		}
	}
	slices.Reverse(last)
	return strings.Join(last, " | ")
}

// Few names the first of a list, and counts the others.
func Few(names []string, most int) string {
	if len(names) <= most {
		return strings.Join(names, ", ")
	}
	return fmt.Sprintf("%s and %d more", strings.Join(names[:most], ", "), len(names)-most)
}

// Count is "1 node" or "3 nodes".
func Count(n int, noun string) string {
	if n != 1 {
		noun += "s"
	}
	return strconv.Itoa(n) + " " + noun
}
