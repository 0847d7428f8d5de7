// Package table describes the desired kernel configuration of one load balancer (virtual server), and
// computes the hash table that distributes its connections.
//
// A connection's hash selects a slot, and each slot names a backend server. The slots depend only on the
// servers' addresses and weights, so every node computes the same table. The package performs no I/O.
package table
