package proc

import (
	"fmt"
	"os"
	"sync"
	"time"
)

// memoryLimit is how long a read of a process's memory may wait.
const memoryLimit = 500 * time.Millisecond

// hungReads has the files whose last read has not returned.
var hungReads sync.Map

// readMemory reads environ or cmdline, and returns nil if the process has ended or its memory is locked.
func readMemory(pid int, file string) []byte {
	return readUnlessHung(fmt.Sprintf("/proc/%d/%s", pid, file))
}

// readUnlessHung gives up on a read that waits for the memory lock of a process, which hung storage can hold
// indefinitely. Such a process costs one thread and one delay, and is still found by its tag and its session.
func readUnlessHung(path string) []byte {
	if _, hung := hungReads.Load(path); hung {
		return nil
	}
	done := make(chan []byte, 1)
	go func() {
		text, _ := os.ReadFile(path)
		done <- text
	}()
	const steps = 10 // a pause of this program uses up only one
	for range steps {
		select {
		case text := <-done:
			return text
		case <-time.After(memoryLimit / steps):
		}
	}
	hungReads.Store(path, true)
	go func() {
		<-done
		hungReads.Delete(path)
	}()
	return nil
}
