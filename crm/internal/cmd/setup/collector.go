package setup

import (
	"runtime"
	"runtime/debug"
	"runtime/metrics"
)

// How far a daemon's heap may grow between two collections, in percent.
const (
	usualGrowth = 50 // the live heap is a few megabytes: collecting twice as often as usual is cheap, and saves memory
	leastGrowth = 20
	largeHeap   = 16 << 20
)

// paceCollector sets that now, and again after each collection. A full store is mostly bytes without
// pointers. They cost a collection nothing, so they need little room to grow.
func paceCollector(before int) {
	heap := []metrics.Sample{{Name: "/gc/heap/live:bytes"}, {Name: "/gc/scan/heap:bytes"}}
	metrics.Read(heap)
	growth := growthFor(heap[0].Value.Uint64(), heap[1].Value.Uint64())
	if growth != before { // it stops all goroutines for a moment
		debug.SetGCPercent(growth)
	}
	runtime.AddCleanup(new(*int), paceCollector, growth)
}

func growthFor(live, withPointers uint64) int {
	if live < largeHeap {
		return usualGrowth
	}
	return min(max(int(75*withPointers/live), leastGrowth), usualGrowth)
}
