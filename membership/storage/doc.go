// Package storage keeps a member's raft log and snapshots on disk.
//
// The log is etcd's write-ahead log in DIR/log; snapshots are checksummed
// files in DIR/snapshots, of which the newest two are kept, and the log is
// kept back to the older of them. Write returns only when everything is
// durable. A snapshot may name a bulk file, which is kept, verified and removed with it.
//
// Guarantees:
//
//   - An error of write or fsync is final. The kernel may have dropped the data and will not report it again,
//     so every later Write fails too.
//   - If a power cut interrupted the last write before it was acknowledged, Open zeroes the partial data and
//     logs a message.
//   - For any other corruption, Open returns an error that names the file, the damage and how to recover. Log
//     files are preallocated, so a file that is too short counts as damaged: an unknown number of records may
//     be missing. There is one exception. Open itself briefly truncates the last file, after noting where its
//     records end. If Open is interrupted, that note proves that the short file is complete.
//   - If the newest snapshot is damaged, Open uses the previous one, but only if the log has all entries
//     between the two.
//
// Two faults cannot be detected: a disk that acknowledges an fsync and then loses the data without a trace,
// and damage inside a last record which happens to hold a whole sector of zeros.
package storage
