// Store measures the applications' store beside etcd and ZooKeeper. Each has three members on loopback and on
// one disk, and its clients talk to the leader. The systems take turns, and each figure is the
// median of the rounds, after one that warms up.
package main
