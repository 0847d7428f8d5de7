package setup

import (
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"time"
)

// How far a daemon's heap may grow between two collections.
const (
	usualGrowth = 50 // percent. An idle heap has a few megabytes: collecting twice as often as usual is cheap, and saves memory
	largeGrowth = 25 // a decision on thousands of resources needs tens of megabytes, on top of which the heap grows
	leastGrowth = 20
	mostGrowth  = 400
	largeHeap   = 16 << 20

	busyRoom = 12 << 20 // bytes that a daemon gets at least, if it allocates as many in a second
)

// heap is what a collection has found.
type heap struct {
	live, withPointers, allocated uint64
	at                            time.Time
	growth                        int
}

// paceCollector sets the growth now, and again after each collection.
func paceCollector(before heap) {
	samples := []metrics.Sample{{Name: "/gc/heap/live:bytes"}, {Name: "/gc/scan/heap:bytes"}, {Name: "/gc/heap/allocs:bytes"}}
	metrics.Read(samples)
	h := heap{live: samples[0].Value.Uint64(), withPointers: samples[1].Value.Uint64(), allocated: samples[2].Value.Uint64(), at: time.Now()}
	if h.growth = h.growthAfter(before); h.growth != before.growth { // it stops all goroutines for a moment
		debug.SetGCPercent(h.growth)
	}
	runtime.AddCleanup(new(*int), paceCollector, h)
}

// growthAfter gives a full store little room, since bytes without pointers cost a collection nothing. It gives
// a small heap more while clients fill it several times a second.
func (h heap) growthAfter(before heap) int {
	growth := usualGrowth
	if h.live >= largeHeap {
		growth = min(max(int(75*h.withPointers/h.live), leastGrowth), largeGrowth)
	}
	if float64(h.allocated-before.allocated) > busyRoom*h.at.Sub(before.at).Seconds() {
		growth = max(growth, min(int(100*busyRoom/max(h.live, 1)), mostGrowth))
	}
	return growth
}
