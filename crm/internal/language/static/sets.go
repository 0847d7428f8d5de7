package static

import (
	"slices"

	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/policy"
)

// mainOptions is the id of the set of options that precedes all others, whatever their scores.
const mainOptions = "cib-bootstrap-options"

// Lookup finds a name in one list of sets. Unlike a [View], it follows no id-ref.
func Lookup(sets []policy.NVSet, name string) (a Answer) {
	merge(&a, nil, name, "", sets)
	return a
}

// Value is the value that [Lookup] finds without a rule.
func Value(sets []policy.NVSet, name string) (string, bool) {
	a := Lookup(sets, name)
	return a.Text, a.Given
}

// True reports whether [Value] is a word for true.
func True(sets []policy.NVSet, name string) bool { return Lookup(sets, name).True() }

// Answers returns the [Lookup] of every name in some sets.
func Answers(sets []policy.NVSet) map[string]Answer {
	answers := map[string]Answer{}
	for _, set := range byPrecedence(nil, nil, "", sets) {
		for _, p := range set.Pairs {
			if a := answers[p.Name]; p.Name != "" && !p.NoValue {
				a.add(p.Value, len(set.Rules) > 0)
				answers[p.Name] = a
			}
		}
	}
	return answers
}

// Flat returns the [Value] of every name that has one, or nil if none has.
func Flat(sets []policy.NVSet) (values map[string]string) {
	for name, a := range Answers(sets) {
		if !a.Given {
			continue
		}
		if values == nil {
			values = map[string]string{}
		}
		values[name] = a.Text
	}
	return values
}

// Written lists the pairs with some names, or all pairs if no name is given, in the order of the text. It includes
// pairs under a rule and pairs that lose against others.
func Written(sets []policy.NVSet, names ...string) (pairs []policy.Pair) {
	for _, set := range sets {
		for _, p := range set.Pairs {
			if len(names) == 0 || slices.Contains(names, p.Name) {
				pairs = append(pairs, p)
			}
		}
	}
	return pairs
}

// WrittenValues lists the values of the [Written] pairs.
func WrittenValues(sets []policy.NVSet, names ...string) []string {
	return lists.Map(Written(sets, names...), func(p policy.Pair) string { return p.Value })
}

// Override returns sets in which a name has one value, whatever scores and rules it had.
func Override(sets []policy.NVSet, name, value string) []policy.NVSet {
	return append(Without(sets, name), policy.NVSet{ID: "override-" + name, Pairs: []policy.Pair{{Name: name, Value: value}}})
}

// Without returns a copy of some sets that lacks the pairs with some names.
func Without(sets []policy.NVSet, names ...string) []policy.NVSet {
	return WithoutFunc(sets, func(name string) bool { return slices.Contains(names, name) })
}

// WithoutFunc is like [Without], but drop selects the names.
func WithoutFunc(sets []policy.NVSet, drop func(name string) bool) []policy.NVSet {
	sets = slices.Clone(sets)
	for i := range sets {
		sets[i].Pairs = slices.DeleteFunc(slices.Clone(sets[i].Pairs), func(p policy.Pair) bool { return drop(p.Name) })
	}
	return sets
}

// merge adds to an answer the values that a name has in some lists of sets, which count as one list. The set with
// the id first precedes all others. v resolves references, and may be nil.
func merge(a *Answer, v *View, name, first string, lists ...[]policy.NVSet) {
	var buffer [8]*policy.NVSet
	for _, set := range byPrecedence(buffer[:0], v, first, lists...) {
		for i := range set.Pairs {
			p := &set.Pairs[i]
			if p.IDRef != "" && v != nil {
				p = v.referencedPair(p)
			}
			if p.Name == name && !p.NoValue {
				a.add(p.Value, len(set.Rules) > 0)
			}
		}
	}
}

// byPrecedence appends sets to an empty slice in the order in which the engine reads them: the set with the id first,
// then by descending score, and among equal scores the last set first.
func byPrecedence(ordered []*policy.NVSet, v *View, first string, lists ...[]policy.NVSet) []*policy.NVSet {
	for _, list := range lists {
		for i := range list {
			set := &list[i]
			if set.IDRef != "" && v != nil {
				set = v.references().sets[set.IDRef]
			}
			if set != nil {
				ordered = append(ordered, set)
			}
		}
	}
	rank := func(set *policy.NVSet) int {
		if first != "" && set.ID == first {
			return Score(Infinity) + 1
		}
		return Score(set.Score)
	}
	slices.Reverse(ordered)
	slices.SortStableFunc(ordered, func(a, b *policy.NVSet) int { return rank(b) - rank(a) })
	return ordered
}
