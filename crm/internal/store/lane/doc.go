// Package lane batches a member's writes to the key-value store for the replicated log, and times the expiry
// of sessions. It also extracts the parts of the cluster state that the store needs to apply a batch. The
// package is named after the data lane: the log entries that carry application data rather than cluster
// management commands.
//
// A [Queue] collects client writes and submits one batch at a time to the log, from which every member
// applies it. On the leader, [Timers] detects expired sessions, and their expiry is submitted through the
// same queue.
//
// The daemon and the simulator both use this package. It performs no I/O and takes the time as an argument.
package lane
