// Package nodeset parses and formats sets of node names in the notation of ClusterShell. It performs no I/O.
//
// Brackets enclose numeric ranges: n[1-3,7] means n1, n2, n3 and n7. A range may have leading zeros
// (n[01-10]) or a step (n[1-9/2]), and a name may have several ranges (r[1-2]n[1-4]).
//
// Sets are combined by union (a,b), difference (a!b), intersection (a&b) and symmetric difference (a^b).
// Operators apply from left to right.
package nodeset

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
)

// Most is how many words the ranges of one set may stand for.
const Most = 10000

var errTooMany = fmt.Errorf("it has more than %d names", Most)

// Parse returns the names of a set, in the order of [Compare]. After ranges are written out, meaning says
// for which nodes each word stands. That is the place for groups, and for refusing a name.
func Parse(expr string, meaning func(word string) ([]string, error)) ([]string, error) {
	set, room := map[string]bool{}, Most
	for rest := "," + expr; rest != ""; {
		operator, term := rest[0], firstTerm(rest[1:])
		rest = rest[1+len(term):]
		words, err := expand(strings.TrimSpace(term), room)
		if err != nil {
			return nil, fmt.Errorf("%.60q is not a node set: %w", expr, err)
		}
		room -= len(words)
		operand := map[string]bool{}
		for _, word := range words {
			names, err := meaning(word)
			if err != nil {
				return nil, err
			}
			for _, name := range names {
				operand[name] = true
			}
		}
		combine(set, operator, operand)
	}
	return slices.SortedFunc(maps.Keys(set), Compare), nil
}

// firstTerm is the text before the first operator outside brackets.
func firstTerm(text string) string {
	inside := false
	for i, c := range text {
		switch {
		case c == '[' || c == ']':
			inside = c == '['
		case !inside && strings.ContainsRune(",!&^", c):
			return text[:i]
		}
	}
	return text
}

func combine(set map[string]bool, operator byte, operand map[string]bool) {
	if operator == '&' {
		maps.DeleteFunc(set, func(name string, _ bool) bool { return !operand[name] })
		return
	}
	for name := range operand {
		if operator == '!' || operator == '^' && set[name] {
			delete(set, name)
		} else {
			set[name] = true
		}
	}
}

// expand writes out the ranges of a term, if that makes at most room words.
func expand(term string, room int) ([]string, error) {
	switch {
	case term == "":
		return nil, errors.New("a name is missing")
	case len(term) > 4096:
		return nil, errors.New("it is too long")
	case room < 1:
		return nil, errTooMany
	}
	words := []string{""}
	for term != "" {
		fixed, rest, opens := strings.Cut(term, "[")
		ranges, rest, closes := strings.Cut(rest, "]")
		if opens != closes || strings.Contains(fixed, "]") {
			return nil, errors.New("its brackets do not match")
		}
		numbers := []string{""}
		if opens {
			var err error
			if numbers, err = expandRanges(ranges, room/len(words)); err != nil {
				return nil, err
			}
		}
		var longer []string
		for _, word := range words {
			for _, number := range numbers {
				longer = append(longer, word+fixed+number)
			}
		}
		words, term = longer, rest
	}
	return words, nil
}

// expandRanges writes out "1-3,07,10-20/5".
func expandRanges(ranges string, room int) ([]string, error) {
	var numbers []string
	for text := range strings.SplitSeq(ranges, ",") {
		bounds, stride, hasStride := strings.Cut(strings.TrimSpace(text), "/")
		low, high, hasHigh := strings.Cut(bounds, "-")
		if !hasHigh {
			high = low
		}
		if !hasStride {
			stride = "1"
		}
		first, last, step := value(low), value(high), value(stride)
		switch {
		case first < 0 || last < first || step < 1 || hasStride && !hasHigh:
			return nil, fmt.Errorf("%.30q is not a range such as 1-3", text)
		case (padded(low) || padded(high)) && len(low) != len(high):
			return nil, fmt.Errorf("with leading zeros, both ends of %.30q need the same length", text)
		case (last-first)/step >= int64(room-len(numbers)):
			return nil, errTooMany
		}
		for n := first; n <= last; n += step {
			numbers = append(numbers, fmt.Sprintf("%0*d", len(low), n))
		}
	}
	return numbers, nil
}

// value is the number that some digits stand for, or -1.
func value(digits string) int64 {
	n, err := strconv.ParseUint(digits, 10, 62)
	if err != nil {
		return -1
	}
	return int64(n)
}

func padded(digits string) bool { return len(digits) > 1 && digits[0] == '0' }
