package cib

import (
	"strconv"
	"strings"

	"github.com/holdfast-ha/holdfast/policy"
)

// integer reads a number leniently: blanks, a sign, digits; whatever follows is
// ignored. Values beyond 64 bits are clipped. Without digits ok is false.
func integer(text string) (n int64, ok bool) {
	s := strings.TrimLeft(text, " \t\n\v\f\r")
	end := 0
	if end < len(s) && (s[end] == '-' || s[end] == '+') {
		end++
	}
	first := end
	for end < len(s) && s[end] >= '0' && s[end] <= '9' {
		end++
	}
	if end == first {
		return 0, false
	}
	n, _ = strconv.ParseInt(s[:end], 10, 64) // it clips what is out of range
	return n, true
}

// whole is the value of a numeric attribute, or 0.
func whole(e *element, name string) int64 {
	n, _ := integer(e.attr(name))
	return n
}

// transitionKey is ACTION:TRANSITION:EXPECTED-RC:DECIDER.
type transitionKey struct {
	transition int64
	expected   int64
	decider    string
}

// noKey is what an absent or unreadable key says.
var noKey = transitionKey{transition: policy.Unset, expected: policy.Unset}

func parseTransitionKey(text string) (transitionKey, bool) {
	var numbers [3]int64
	for i := range numbers {
		number, rest, found := strings.Cut(text, ":")
		n, err := strconv.ParseInt(number, 10, 64)
		if !found || err != nil {
			return noKey, false
		}
		numbers[i], text = n, rest
	}
	if text == "" {
		return noKey, false
	}
	return transitionKey{transition: numbers[1], expected: numbers[2], decider: text}, true
}

// parseTransitionMagic reads STATUS:RC;KEY and returns the key.
func parseTransitionMagic(text string) (transitionKey, bool) {
	result, key, _ := strings.Cut(text, ";")
	status, rc, _ := strings.Cut(result, ":")
	for _, n := range [...]string{status, rc} {
		if _, err := strconv.ParseInt(n, 10, 64); err != nil {
			return noKey, false
		}
	}
	return parseTransitionKey(key)
}
