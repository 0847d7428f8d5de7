// Store benchmarks Holdfast's key-value store against etcd and ZooKeeper. Each system has three members on
// loopback that share a disk, and clients connect to the leader, or with -followers also to a follower.
// The systems run alternately, and each result is the median of the rounds after one warm-up round.
package main
