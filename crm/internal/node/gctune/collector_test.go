package gctune

import (
	"testing"
	"time"
)

func TestHowFarAHeapGrows(t *testing.T) {
	const mib = 1 << 20
	before := heap{at: time.Unix(1, 0)}
	for name, c := range map[string]struct {
		heap
		budget uint64
		want   int
	}{
		"nothing yet":          {heap{}, 0, 50},
		"idle":                 {heap{live: 4 * mib, allocated: 2 * mib}, 0, 50},
		"few resources, idle":  {heap{live: 4 * mib}, 3 * mib, 50},
		"busy":                 {heap{live: 6 * mib, allocated: 50 * mib}, 0, 200},
		"many resources, idle": {heap{live: 100 * mib, withPointers: 80 * mib}, 300 * mib, 60},
		"many resources, busy": {heap{live: 100 * mib, withPointers: 80 * mib, stacks: 20 * mib, allocated: 150 * mib}, 300 * mib, 180},
		"a decision":           {heap{live: 290 * mib, withPointers: 250 * mib, stacks: 20 * mib, allocated: 150 * mib}, 300 * mib, 10},
		"beyond the budget":    {heap{live: 600 * mib, withPointers: 480 * mib, allocated: 150 * mib}, 300 * mib, 35},
		"many znodes":          {heap{live: 60 * mib, withPointers: 20 * mib, allocated: 50 * mib}, 0, 25},
		"a store of 1 GiB":     {heap{live: 1600 * mib, withPointers: 100 * mib, allocated: 150 * mib}, 0, 10},
		"large values":         {heap{live: 300 * mib, withPointers: 10 * mib}, 0, 20},
	} {
		c.at = time.Unix(2, 0)
		if got := c.growthAfter(before, c.budget); got != c.want {
			t.Errorf("%s: %d%%, want %d%%", name, got, c.want)
		}
	}
}

func TestABusyHeapUsesWhatItJustHad(t *testing.T) {
	before := heap{reach: 400 << 20, at: time.Unix(0, 0)}
	for after, want := range map[time.Duration]int{0: 300, time.Minute: 75} {
		h := heap{live: 100 << 20, withPointers: 100 << 20, allocated: 10 << 30, at: before.at.Add(after)}
		if got := h.growthAfter(before, 0); got != want {
			t.Errorf("after %v: %d%%, want %d%%", after, got, want)
		}
	}
}

// A change makes garbage in proportion to the cluster, so an equal growth means equally many runs.
func TestALargerClusterIsCollectedNoMoreOften(t *testing.T) {
	growth := func(resources uint64) int {
		var p Pacer
		p.Expect(int(resources), 3)
		return heap{live: resources * 14 << 10, withPointers: resources * 10 << 10, allocated: 1 << 30}.growthAfter(heap{}, p.budget.Load())
	}
	if small, large := growth(1000), growth(10000); large < small {
		t.Errorf("the heap grows by %d%% with 1,000 resources, and only by %d%% with 10,000", small, large)
	}
}
