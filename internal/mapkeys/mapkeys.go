// Package mapkeys returns the keys of a map in sorted order, so that decisions and output never depend on map
// iteration order.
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
