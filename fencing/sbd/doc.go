// Package sbd reads and writes the message slots of STONITH block devices: one
// to three shared disks on which each node has a slot that it watches, so that
// others can tell it to reset itself. The form is that of the sbd program of
// Linux distributions, version 2: both can use the same disks.
//
//	sector 0       header: number of slots, timeouts     [Header]
//	sector 1 + 2i  slot i: whose it is                    [Slot]
//	sector 2 + 2i  slot i: the message, with its sender   [Message]
//
// [Disk] is one disk, read and written past every cache, each access with a time
// limit. [Set] is all of a cluster's disks: a message counts as sent when a
// majority has it, for a watcher that reads a majority then meets it on one disk
// at least.
//
// [OwnSlot] is a node's own slot on one disk. Beside what the program knows, a node of ours
// says there in which boot it is watched ([Beat]), in a part of the sector that the program
// leaves alone. Writing a message proves nothing by itself. Together with such a beat, it
// proves that the node will be reset ([Header.ResetTime]).
//
// It watches nothing and resets nobody.
//
// Usage:
//
//	disks, err := sbd.Open([]string{"/dev/disk/by-id/a"}, 5*time.Second)
//	err = disks.Send(ctx, "n3", sbd.Message{Kind: sbd.Reset, From: "n1"})
package sbd
