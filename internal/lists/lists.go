// Package lists provides generic helpers that search a slice or derive another from it. An empty result is nil.
package lists

import (
	"fmt"
	"slices"
)

// Map returns what convert makes of each item, in order.
func Map[T, U any](list []T, convert func(T) U) []U {
	if len(list) == 0 {
		return nil
	}
	out := make([]U, len(list))
	for i, item := range list {
		out[i] = convert(item)
	}
	return out
}

// FlatMap concatenates the lists that expand returns for the items, in order.
func FlatMap[T, U any](list []T, expand func(T) []U) (out []U) {
	for _, item := range list {
		out = append(out, expand(item)...)
	}
	return out
}

// Filter returns the items for which keep holds, in order.
func Filter[S ~[]T, T any](list S, keep func(T) bool) S {
	var out S
	for _, item := range list {
		if keep(item) {
			out = append(out, item)
		}
	}
	return out
}

// Distinct returns the first of each set of equal items, in order. Its time is quadratic, so it suits short lists.
func Distinct[T comparable](list []T) (out []T) {
	for _, item := range list {
		if !slices.Contains(out, item) {
			out = append(out, item)
		}
	}
	return out
}

// Find returns the first item that matches, and reports whether there is one.
func Find[T any](list []T, matches func(T) bool) (item T, found bool) {
	if i := slices.IndexFunc(list, matches); i >= 0 {
		return list[i], true
	}
	return item, false
}

// Count returns the number of items that match.
func Count[T any](list []T, matches func(T) bool) (n int) {
	for _, item := range list {
		if matches(item) {
			n++
		}
	}
	return n
}

// Only returns the element of a list that has exactly one, and the zero value otherwise.
func Only[T any](list []T) (only T) {
	if len(list) == 1 {
		return list[0]
	}
	return only
}

// Strings returns the text of each item, in order.
func Strings[T fmt.Stringer](list []T) []string { return Map(list, T.String) }

// Set returns a new map in which each item is true.
func Set[T comparable](list []T) map[T]bool {
	set := make(map[T]bool, len(list))
	for _, item := range list {
		set[item] = true
	}
	return set
}
