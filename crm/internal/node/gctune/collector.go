package gctune

import (
	"math"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"sync/atomic"
	"time"
)

// Percentages by which a heap may grow.
const (
	smallGrowth   = 50 // of an idle heap of a few megabytes: collecting twice as often as usual is cheap, and saves memory
	pointerGrowth = 75 // of a large heap's bytes with pointers. The others, such as a store's values, cost a run nothing
	leastGrowth   = 20 // of a large heap
	budgetGrowth  = 10 // of a budget that is used up
	mostGrowth    = 400
)

// Sizes in bytes.
const (
	largeHeap = 16 << 20
	hugeHeap  = 512 << 20 // this far beyond the budget, the heap holds a large store and grows half as much
	busyRoom  = 12 << 20  // a daemon that allocates as much in a second is busy, and gets at least this room

	// The budget is what the leader needs while it decides on all resources. That is about twice what a node keeps.
	perResource = 24 << 10
	perHistory  = 2 << 10 // each node has one of each resource
)

// Pacer paces the collector of this process.
type Pacer struct{ budget atomic.Uint64 }

// Start sets the growth now, and again after each run.
func Start() *Pacer {
	p := new(Pacer)
	p.pace(heap{})
	return p
}

// Expect sets the budget by the size of the cluster.
func (p *Pacer) Expect(resources, nodes int) {
	p.budget.Store(uint64(resources) * uint64(perResource+nodes*perHistory))
}

// heap is what a run has found.
type heap struct {
	live, withPointers, allocated, stacks uint64
	reach                                 uint64 // what it has lately been allowed, with the stacks
	at                                    time.Time
	growth                                int
}

func (p *Pacer) pace(before heap) {
	samples := []metrics.Sample{{Name: "/gc/heap/live:bytes"}, {Name: "/gc/scan/heap:bytes"}, {Name: "/gc/heap/allocs:bytes"}, {Name: "/memory/classes/heap/stacks:bytes"}}
	metrics.Read(samples)
	h := heap{
		live: samples[0].Value.Uint64(), withPointers: samples[1].Value.Uint64(), allocated: samples[2].Value.Uint64(),
		stacks: samples[3].Value.Uint64(), at: time.Now(),
	}
	if h.growth = h.growthAfter(before, p.budget.Load()); h.growth != before.growth { // it stops all goroutines for a moment
		debug.SetGCPercent(h.growth)
	}
	h.reach = max(h.live*uint64(100+h.growth)/100+h.stacks, before.reachAt(h.at))
	runtime.AddCleanup(new(*int), p.pace, h)
}

// reachAt lets the reach fade by a tenth in a second.
func (h heap) reachAt(now time.Time) uint64 {
	return uint64(float64(h.reach) * math.Pow(0.9, now.Sub(h.at).Seconds()))
}

// growthAfter lets a busy heap fill its budget, or the memory that it has just had, as while it reads a large
// configuration. An idle one takes no more than usual. What is live beyond the budget gets the usual room.
func (h heap) growthAfter(before heap, budget uint64) int {
	usual, live := uint64(smallGrowth), max(h.live, 1)
	if live >= largeHeap {
		usual = max(pointerGrowth*min(h.withPointers, live)/live, leastGrowth)
	}
	within := min(live, budget)
	if live-within >= hugeHeap {
		usual /= 2
	}
	most := max(budget, before.reachAt(h.at))
	free := most - min(live+h.stacks, most)
	growth := max(100*free, 100*busyRoom, budgetGrowth*within+usual*(live-within)) / live
	if float64(h.allocated-before.allocated) <= busyRoom*h.at.Sub(before.at).Seconds() {
		return int(min(growth, usual))
	}
	return int(min(growth, mostGrowth))
}
