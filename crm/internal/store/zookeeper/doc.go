// Package zookeeper serves ZooKeeper's clients on sockets.
//
// It carries frames between connections and a [zkserve.Server], which decides everything, and that
// server's parcels to the log. Each connection has a goroutine that reads and one that writes, so a
// client that hangs holds up nobody. It also answers the four-letter words of monitoring.
package zookeeper
