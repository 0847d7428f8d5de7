package console

import (
	"runtime"
	"runtime/debug"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/crm/cib"
	"github.com/holdfast-ha/holdfast/policy"
)

// LargeHeap prepares the heap of a command that fills tens of megabytes once
// and ends. The kernel hands memory out at the first touch, four kilobytes at a
// time, and on virtual machines that costs more than what is done with it: half
// of a large decision. So a stretch of heap that nobody has touched is marked
// for pages of two megabytes and given back to the allocator, which fills it next.
// What a file becomes takes up to three times its size.
func (a *App) LargeHeap(file int64) {
	room := max(64<<20, 3*min(file, cib.MaxSize))
	if a.ballast != nil {
		return
	}
	percent := debug.SetGCPercent(-1)
	// The collector waits until the heap has grown by a share of what is in it.
	// This is in it, and takes no memory, because nobody touches it.
	a.ballast = make([]byte, room/4)
	stretch := make([]byte, room)
	_ = unix.Madvise(stretch, unix.MADV_HUGEPAGE) // a kernel that refuses gives small pages
	runtime.GC()                                  // frees the stretch; there is little else yet
	debug.SetGCPercent(percent)
}

// Preparing the heap costs as much as a few megabytes of small pages: only
// files and clusters from these sizes on gain by it.
const (
	LargeFile    = 1 << 20
	LargeCluster = 3000 // places: each instance of a primitive on each node
)

// Places counts where all instances of primitives could be.
func Places(c *policy.Config) int {
	var count func(list []policy.Resource, each int) int
	count = func(list []policy.Resource, each int) int {
		n := 0
		for i := range list {
			switch r := &list[i]; r.Kind {
			case policy.Primitive:
				n += each
			case policy.Clone:
				n += count(r.Children, each*len(c.Nodes))
			default:
				n += count(r.Children, each)
			}
		}
		return n
	}
	return count(c.Resources, len(c.Nodes))
}
