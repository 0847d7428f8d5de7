// Package ringfile stores a node's metrics in fixed-size files, like a round-robin database.
//
// A file has one ring buffer for each resolution. A sample's timestamp alone determines its slot:
//
//	| 10 s × 370 | 1 min × 1800 | 15 min × 680 | 1 h × 750 | 12 h × 735 |
//
// Each sample is immediately merged into every ring, so nothing is buffered in memory or replayed at startup.
// Each slot has its own timestamp, metric names and checksum, and the file has no header or index. Corruption
// therefore affects only the damaged slots, and a stale slot reads as a gap.
//
// Writes are not synced, to avoid slowing the replicated log on the same disk. Samples lost in a crash are
// recovered from other members' copies.
package ringfile
