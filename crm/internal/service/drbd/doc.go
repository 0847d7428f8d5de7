// Package drbd tracks replicated DRBD volumes in the cluster state: the state of each copy, and which copies
// may be promoted.
//
// When DRBD loses its peer, it suspends writes and calls a handler. The handler requests a constraint that
// allows promotion only on the local node. When the peer has caught up, another handler removes the
// constraint. The constraint records which copy has current data. It is therefore kept in a cluster
// attribute, which is unaffected when a configuration is applied, rolled back or restored.
//
// The package performs no I/O.
package drbd
