// Package ringfile stores a node's metrics in fixed-size files, like a round-robin database.
//
// A file has five ring buffers, with resolutions of 10 seconds, 1 minute, 15 minutes, 1 hour and 12 hours.
// They cover about an hour, a day, a week, a month and a year respectively. A sample's timestamp alone
// determines its position, or slot, in each ring.
//
// Each sample is immediately merged into every ring, so nothing is buffered in memory or replayed at startup.
// Each slot has its own timestamp, metric names and checksum, and the file has no header or index. Corruption
// therefore affects only the damaged slots, and a stale slot reads as a gap.
//
// Writes are not synced, to avoid slowing the replicated log on the same disk. Samples lost in a crash are
// recovered from other members' copies.
package ringfile
