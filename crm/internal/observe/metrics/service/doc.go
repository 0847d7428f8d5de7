// Package service samples the local node's metrics every ten seconds, stores them, and serves metric queries
// for the whole cluster.
//
// Each sample is written to local files and sent to two other members, which keep a copy of the last hour.
//
// Sampling, writing and sending run in independent goroutines, so a node with a hung disk still reports
// metrics to its peers. Nothing else in the daemon waits for these goroutines.
//
// A query is forwarded to each member whose metrics it requests. If a member does not respond, the two
// members that keep copies of its samples answer instead. A node that returns after a crash restores lost
// samples from those copies.
package service
