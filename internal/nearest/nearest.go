// Package nearest finds the known name closest to a misspelled one, for "did you mean" suggestions.
package nearest

import (
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/internal/lists"
)

// longest bounds the work of one comparison.
const longest = 64

// Name is the known name nearest to the given one, or "". It allows a third of
// the letters to be wrong, and ignores case. The order of known does not matter.
func Name(given string, known []string) string {
	if given == "" || len(given) > longest {
		return ""
	}
	best, bestAt := "", max(1, len(given)/3)+1
	for _, k := range slices.Sorted(slices.Values(known)) {
		if len(k) > longest {
			continue
		}
		if d := Distance(strings.ToLower(given), strings.ToLower(k)); d < bestAt {
			best, bestAt = k, d
		}
	}
	return best
}

// Agent is Name for agents, "vip" or "ocf:heartbeat:IPaddr2". People mistype or
// leave out any part, and the last one says most: "ocf:heartbeat:vipp" is "vip".
func Agent(given string, known []string) string {
	types := lists.Map(known, last)
	meant := Name(last(given), types)
	best := ""
	for _, k := range slices.Sorted(slices.Values(known)) {
		if strings.EqualFold(last(k), meant) && (best == "" || Distance(given, k) < Distance(given, best)) {
			best = k
		}
	}
	return best
}

func last(agent string) string { return agent[strings.LastIndexByte(agent, ':')+1:] }

// Distance counts the letters to insert, delete, change, or swap with their
// neighbour, to make one word of the other.
func Distance(a, b string) int {
	x, y := []rune(a), []rune(b)
	before, last := make([]int, len(y)+1), make([]int, len(y)+1)
	for j := range last {
		last[j] = j
	}
	for i := 1; i <= len(x); i++ {
		row := make([]int, len(y)+1)
		row[0] = i
		for j := 1; j <= len(y); j++ {
			change := last[j-1]
			if x[i-1] != y[j-1] {
				change++
			}
			row[j] = min(last[j]+1, row[j-1]+1, change)
			if i > 1 && j > 1 && x[i-1] == y[j-2] && x[i-2] == y[j-1] {
				row[j] = min(row[j], before[j-2]+1)
			}
		}
		before, last = last, row
	}
	return last[len(y)]
}
