// Package lane batches a member's writes to the key-value store for the replicated log, and times the expiry
// of sessions. It also derives the cluster information that the store needs. The data lane is the class of
// log entries that carries these batches, as opposed to cluster management commands.
//
//	clients ──▶ Queue ──▶ one batch at a time ──▶ log ──▶ kv.Store on every member
//	              ▲                                          │
//	              └──────── expiries, on the leader ◀── Timers
//
// The daemon and the simulator both use this package. It performs no I/O and takes the time as an argument.
package lane
