// Package replica maintains a member's copy of the key-value store, and submits client requests to the
// replicated log.
//
// [Copy] receives committed entries from the membership loop and applies them on another goroutine, so that
// heartbeats are never delayed. A witness (a member that only votes) runs only a Copy. [Service] provides
// writes, linearizable reads and session expiry to the protocol servers. Packages kv and lane contain the
// logic.
package replica
