// Package selffence decides whether this node's watchdog is fed. It is pure, as package
// fencing: events and time in, effects out.
//
//	Looked (a disk) ──┐              ┌── Feed     no fencing is requested
//	Vouched (cluster) ├──> [Watch] ──┼── End      a message fences this node
//	Leave, Tick ──────┘              ├── Release  nobody relies on the watchdog any more
//	                                 └── Ask, Report
//
// Promises:
//
//   - The watchdog is fed only on evidence that is fresh. Evidence is a moment up to which
//     no fencing of this node was requested: enough disks were read since and none had a
//     message, or the cluster, asked since, says that this node is its member and is not
//     being fenced. So the loss of the disks alone does not reset a node of a healthy
//     cluster, and the loss of both does.
//   - After a message that ends the node it is never fed again.
//   - It is released only when nobody can count on it: the slots say "unwatched",
//     and no message had been written before they did; or the configuration no longer
//     has them, and nobody had begun to fence this node before that.
//
// A message is written to a majority of the disks. Of n disks, n/2 rounded up are
// read: one of one, one of two, two of three. Both always share a disk.
//
// Package watcher carries out the effects.
package selffence
