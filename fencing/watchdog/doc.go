// Package watchdog drives the machine's hardware watchdog: a timer that resets
// the machine unless it is fed in time, whatever has become of its software.
//
// [Open] starts the countdown, [Device.Feed] restarts it, and [Device.Disarm] stops it. [Device.Shorten]
// begins a final, shorter countdown, after which the watchdog is never fed again. [Device.Abandon] closes the
// device and leaves the countdown running.
//
// The countdown also continues if the process dies, and a new process can open the device and resume feeding
// it. The guarantee that an unfed watchdog resets the machine therefore holds across daemon restarts.
//
// Open rejects a watchdog that stops when its file is closed, or whose timeout is longer than requested.
//
// [Virtual] reports whether the machine is virtual. An emulated watchdog pauses with its machine, so a paused
// or migrating machine is not reset and later resumes where it stopped.
//
// Usage:
//
//	wd, err := watchdog.Open("/dev/watchdog", 15*time.Second)
//	err = wd.Feed() // at least every 15 s
package watchdog
