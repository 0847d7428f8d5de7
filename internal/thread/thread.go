// Package thread runs a function on a disposable OS thread, so that it can permanently change the thread's
// namespaces, root directory or credentials. It also measures the CPU time of a function.
package thread

import (
	"runtime"
	"syscall"
)

// Go calls f in a new goroutine, on a thread that runs nothing else and ends when f returns.
//
// It is never the main thread. Go does not end that one (runtime.LockOSThread), and /proc/self
// shows its namespaces and mounts to the whole process (proc(5)).
func Go(f func()) { go run(f, make(chan struct{})) }

// run closes placed as soon as f has its thread.
func run(f func(), placed chan struct{}) {
	runtime.LockOSThread()
	if syscall.Gettid() == syscall.Getpid() {
		// While this goroutine holds the main thread, the next one gets another.
		go run(f, placed)
		<-placed
		runtime.UnlockOSThread()
		return
	}
	close(placed)
	f()
}
