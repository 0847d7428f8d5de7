// Package zookeeper is the network layer of the cluster's ZooKeeper-compatible server.
//
// It passes frames between client connections and a [zkserve.Server], which implements the protocol, and
// submits that server's writes to the replicated log. Each connection has its own reader and writer
// goroutines, so a stalled client delays no other. It also answers ZooKeeper's four-letter monitoring
// commands.
package zookeeper
