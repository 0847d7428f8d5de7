// Package ringfile keeps a node's figures in files of a fixed size.
//
// A file has one ring of slots for each tier, and the time of a step alone says which slot it has:
//
//	| 10 s × 370 | 1 min × 1800 | 15 min × 680 | 1 h × 750 | 12 h × 735 |
//
// A measurement is merged into its slot of every tier at once, so nothing waits in memory and a start has nothing to
// catch up on. A slot has its own time, names and checksum, and there is no header or index. Damage therefore costs
// the slots that it touches, and a slot from an earlier turn of the ring is a gap.
//
// Nothing is synced: the disk belongs to the log. What a crash loses, other members have in their copies.
package ringfile
