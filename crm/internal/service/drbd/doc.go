// Package drbd is what the cluster knows about DRBD volumes: the state of each copy, and which copies may be promoted.
//
// When DRBD loses its peer, it suspends writes and calls a handler. The handler asks for a constraint that allows
// promotion only on its own node, and another handler removes that when the peer has caught up. The constraint is
// a fact about the data. It is therefore kept in a cluster attribute, where no apply, rollback or restore changes it.
//
// The package is pure.
package drbd
