// Package lists provides generic helpers that derive one slice from another. An empty result is nil.
package lists

import "fmt"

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
