// Package mapkeys lists the keys of a map in order, so that a map's order never reaches a decision or an output.
package mapkeys

import (
	"cmp"
	"slices"
)

// Sorted returns the keys in order, or nil for an empty map. It allocates once: it runs for every entry of the log.
func Sorted[K cmp.Ordered, V any](m map[K]V) []K {
	if len(m) == 0 {
		return nil
	}
	keys := make([]K, 0, len(m))
	for k := range m {
		keys = append(keys, k)
	}
	slices.Sort(keys)
	return keys
}
