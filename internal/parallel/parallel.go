// Package parallel runs one function for several items concurrently.
package parallel

import "sync"

// Map calls f for all items at the same time, and returns the results in their order.
func Map[T, R any](items []T, f func(T) R) []R {
	results := make([]R, len(items))
	var all sync.WaitGroup
	for i, item := range items {
		all.Go(func() { results[i] = f(item) })
	}
	all.Wait()
	return results
}
