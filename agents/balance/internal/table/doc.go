// Package table describes what the kernel is to do for one virtual server, and computes the slots
// that spread its connections.
//
// The hash of a connection picks a slot, and the slot names a server. The slots depend on nothing
// but the servers' addresses and weights, so every director computes the same ones. The package is
// pure.
package table
