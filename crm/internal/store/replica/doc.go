// Package replica keeps one member's copy of the store, and brings its clients' requests to the log.
//
// [Copy] is fed by the membership's loop, and does its work on another goroutine, so that no
// heartbeat waits for it. A witness has nothing more. [Service] is what the protocols call: writes,
// linearizable reads and the expiry of sessions. All decisions are those of packages kv and lane.
package replica
