// Package drbd tracks replicated DRBD volumes in the cluster state: the state of each copy, and which copies
// may be promoted.
//
// When DRBD loses its peer, it suspends writes and calls a handler. The handler asks for a constraint that
// allows promotion only on its own node, and another handler removes that when the peer has caught up. The
// constraint records which copy has current data. It is therefore kept in a cluster attribute, where no
// apply, rollback or restore changes it.
//
// The package performs no I/O.
package drbd
