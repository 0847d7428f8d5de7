// Package watcher watches this node's slots on the disks, feeds the hardware
// watchdog while the node may live on, and ends the machine when a message says
// so. It carries out what package selffence decides.
//
//	disk ── slot ──┐
//	disk ── slot ──┼── one loop ── selffence.Watch ── watchdog, machine
//	disk ── slot ──┘      └── cluster: "is this node a member that nobody fences?"
//
// Promises:
//
//   - A slot says "watched" only while the watchdog counts, and this boot of the
//     node obeys messages from before that was written. So a message beside it is
//     obeyed, or the watchdog resets the machine: [sbd.Header.ResetTime] says when.
//   - Once a slot says "ending", no later process of this boot arms or feeds the watchdog.
//   - A disk that hangs holds up neither the others nor the watchdog.
//   - When its context ends, or the process dies, the watchdog goes on counting: the next
//     daemon has that much time.
//
// It never decides which node should be fenced.
//
// Usage:
//
//	err := watcher.Run(ctx, watcher.Config{Node: "n1", Boot: 7, Disks: disks,
//		Machine: watcher.ThisMachine{}, Device: "/dev/watchdog", Vouch: vouch, Now: watcher.Now, Log: log}, leave)
package watcher
