// Package sbd reads and writes the message slots of SBD fencing disks: one to three shared disks on which
// each node has a slot that it watches, so that others can tell it to reset itself. The format is that of the
// sbd program of Linux distributions, version 2: both can use the same disks.
//
// Sector 0 holds the [Header], with the number of slots and the timeouts. Each slot occupies two of the
// following sectors: the first names its owner ([Slot]), and the second holds a [Message] and its sender.
//
// [Disk] accesses one disk, bypassing caches and with a timeout. [Set] represents all of a cluster's disks. A
// message counts as sent once a majority of them have it, because a node that reads a majority will then see
// it.
//
// [OwnSlot] is a node's own slot on one disk. In bytes that the sbd program does not use, a Holdfast node
// writes a heartbeat ([Beat]) to show that it is polling the slot. The heartbeat identifies the machine's
// current boot. A message alone proves nothing, because the node might not be reading its slot. A message in
// a slot with that heartbeat proves that the node will be reset ([Header.ResetTime]).
//
// Package watcher polls the slots and resets the node.
//
// Usage:
//
//	disks, err := sbd.Open([]string{"/dev/disk/by-id/a"}, 5*time.Second)
//	err = disks.Send(ctx, "n3", sbd.Message{Kind: sbd.Reset, From: "n1"})
package sbd
