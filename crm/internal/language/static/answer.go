package static

import (
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/policy"
)

// An Answer is the value of one name, together with the values that rules can give it instead.
type Answer struct {
	Text  string   // the value while no rule holds
	Given bool     // distinguishes an empty Text from a missing value
	Ruled []string // the values that rules can give, in the order of precedence

	settled bool // the name has a value whichever rules hold
}

// True reports whether the value is a word for true while no rule holds.
func (a Answer) True() bool { return policy.IsTrue(a.Text) }

// Varies reports whether a rule can decide the value.
func (a Answer) Varies() bool { return len(a.Ruled) > 0 || a.Given && !a.settled }

// Mentioned reports whether the name can have a value, with or without a rule.
func (a Answer) Mentioned() bool { return a.Given || len(a.Ruled) > 0 }

// Any returns the value without a rule, or else the first one with a rule.
func (a Answer) Any() string {
	if !a.Given && len(a.Ruled) > 0 {
		return a.Ruled[0]
	}
	return a.Text
}

// May reports whether the value can pass a test on some node or at some time. A missing value is tested as "".
func (a Answer) May(test func(value string) bool) bool {
	return test(a.Text) || slices.ContainsFunc(a.Ruled, test) || !a.settled && test("")
}

// MayBe reports whether the value can be one of some words, in any case.
func (a Answer) MayBe(words ...string) bool {
	return a.May(func(value string) bool {
		return slices.ContainsFunc(words, func(word string) bool { return strings.EqualFold(value, word) })
	})
}

// add takes the next value in the order of precedence. The first value wins, and "#default" removes the winner again.
func (a *Answer) add(value string, ruled bool) {
	switch reset := strings.EqualFold(value, "#default"); {
	case reset && ruled:
		a.settled = false
	case reset:
		*a = Answer{}
	case a.settled:
	case ruled || a.Given:
		a.Ruled, a.settled = append(a.Ruled, value), !ruled
	default:
		a.Text, a.Given, a.settled = value, true, true
	}
}

// inherit takes the answer of an enclosing resource wherever the name has no value yet.
func (a *Answer) inherit(outer Answer) {
	if a.settled {
		return
	}
	a.Ruled = append(a.Ruled, outer.Ruled...)
	if outer.Given {
		a.add(outer.Text, false)
	}
	a.settled = outer.settled
}
