// Package lease decides when a node that is fenced by its watchdog needs that watchdog armed.
//
// A lease is a recent confirmation by a majority that the node is a member and is not being fenced. The watchdog is
// fed only under a lease. Protected work is what must never run twice: resources that require fencing, jobs, and
// commands that hold locks.
//
// Guarantees:
//
//   - The watchdog is armed whenever protected work may be running. It is suspended otherwise, so an idle node stays up.
//   - Protected work begins only under a lease that was valid after the watchdog was armed.
//
// The daemon and the simulator both use [Keeper]. membership/core/testdata/lease.pml is its formal model.
package lease
