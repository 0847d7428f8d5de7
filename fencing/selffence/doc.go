// Package selffence decides whether a node may keep feeding its hardware watchdog or must reset itself. It is
// a state machine without I/O that takes events and the time, and returns effects.
//
// The caller notifies a [Watch] when it has read a shared disk ([Looked]), when the cluster has confirmed the
// node's membership ([Vouched]), when self-fencing is turned off ([Leave]), and as time passes ([Tick]). The
// Watch tells the caller to feed the watchdog ([Feed]), reset the node ([End]), disarm the watchdog
// ([Release]), request a confirmation of membership ([Ask]), or log a message ([Report]).
//
// Guarantees:
//
//   - The watchdog is fed only on recent evidence that the node is not being fenced: either enough shared
//     disks were read and held no fencing message, or the cluster confirmed that the node is a member and not
//     a fencing target. Losing only the disks does not reset a node, but losing both the disks and the
//     cluster does.
//   - After a fencing message, the watchdog is never fed again.
//   - The watchdog is disarmed only when no peer can be relying on it: either the node marked its disk slots
//     "unwatched" before any message was written, or the disks were removed from the configuration before any
//     fencing of this node began.
//
// A message is written to a majority of the disks. A node must read at least half of the disks: one of one,
// one of two, or two of three. At least one disk that it reads therefore has the message.
//
// Package watcher carries out the effects.
package selffence
