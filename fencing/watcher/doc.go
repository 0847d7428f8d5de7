// Package watcher implements self-fencing on the local node. It polls the node's message slots on shared SBD
// disks, feeds the hardware watchdog, and resets the machine when it receives a fencing message. Package
// selffence makes the decisions.
//
// A single loop passes two kinds of evidence to [selffence.Watch]: the contents of each disk's slot, and the
// cluster's confirmation that this node is a member and is not being fenced.
//
// Guarantees:
//
//   - A slot is marked "watched" only while the watchdog is running and the node is ready to act on messages.
//     A message in such a slot is therefore obeyed, or the watchdog resets the machine within
//     [sbd.Header.ResetTime].
//   - A node marks its slot "ending" when it is about to reset itself. After that, no process arms or feeds
//     the watchdog again during this boot.
//   - A hung disk delays neither the other disks nor the watchdog.
//   - If the context is cancelled or the process dies, the watchdog keeps running, and the next daemon must
//     start before it expires.
//
// It never decides which node should be fenced.
//
// Usage:
//
//	err := watcher.Run(ctx, watcher.Config{Node: "n1", Boot: 7, Disks: disks,
//		Machine: watcher.ThisMachine{}, Device: "/dev/watchdog", Vouch: vouch, Now: watcher.Now, Log: log}, leave)
package watcher
