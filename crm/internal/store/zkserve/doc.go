// Package zkserve implements the server side of ZooKeeper's client protocol on one node: connections, request
// queues and watches.
//
// It is a deterministic state machine without I/O, driven by the daemon or the simulator. Writes are
// submitted to the replicated log in batches called parcels.
//
// The caller passes client requests to Receive, which queues them per connection. Reads are answered from the
// local copy of the data. The caller collects writes from Parcels, and calls Applied once the log has applied
// them. Output returns the replies and watch events to send to clients.
//
// Guarantees:
//
//   - A connection's requests take effect and are answered in order, and none of its writes is skipped.
//   - A client receives a watch event after the reply to the request that set the watch, and before any reply
//     that contains the changed data.
//   - A client that loses contact with the cluster sees its connection fail before its session can expire.
//   - Memory is bounded, whatever clients send or fail to read.
package zkserve
