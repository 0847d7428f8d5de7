package thread

import (
	"syscall"
	"testing"
)

// The scheduler gives an idle main thread to one of the first few goroutines.
func TestWorkNeverGetsTheMainThread(t *testing.T) {
	const many = 500
	threads := make(chan int)
	for range many {
		Go(func() { threads <- syscall.Gettid() })
	}
	seen := map[int]bool{}
	for range many {
		id := <-threads
		if id == syscall.Getpid() || seen[id] {
			t.Fatalf("thread %d of process %d is the main one, or was used before", id, syscall.Getpid())
		}
		seen[id] = true
	}
}
