// Package lane decides what one member sends through the log's data lane, and what the store sees of the cluster.
//
//	clients ──▶ Queue ──▶ one batch at a time ──▶ log ──▶ kv.Store on every member
//	              ▲                                          │
//	              └──────── expiries, on the leader ◀── Timers
//
// The daemon and the simulator drive it. Time is an argument.
package lane
