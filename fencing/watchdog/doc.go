// Package watchdog drives the machine's hardware watchdog: a timer that resets
// the machine unless it is fed in time, whatever has become of its software.
//
//	[Open] ── counting ──┬─ [Device.Feed]      begins the count anew
//	                     ├─ [Device.Shorten]   the last count: it is never fed again
//	                     ├─ [Device.Disarm]    stops it
//	                     └─ [Device.Abandon]   gives it back, counting
//
// A process that dies gives it back counting too: the next one that opens it in
// time goes on feeding it. So the promise "this machine is reset within the
// timeout unless somebody says that it may live" outlives a restart.
//
// Open refuses a watchdog that would not keep that promise: one that stops when
// its file is closed, or that takes longer than it was told to.
//
// [Virtual] says whether the machine is a virtual one. Its watchdog is a program
// of the hypervisor and stands still together with the machine: one that is
// paused, or moved, is not reset meanwhile, and goes on where it was.
//
// Usage:
//
//	wd, err := watchdog.Open("/dev/watchdog", 15*time.Second)
//	err = wd.Feed() // at least every 15 s
package watchdog
