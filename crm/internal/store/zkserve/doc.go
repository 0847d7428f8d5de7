// Package zkserve is one node's side of ZooKeeper's protocol: its connections, their queues and their watches.
//
// It is a value machine. The daemon drives it with sockets, and the simulator without.
//
//	Receive ──▶ a connection's queue ──▶ Parcels ──▶ log ──▶ znode.Step ──▶ Applied
//	                   │ reads                                                 │ events, replies
//	                   └──────────────────────▶ Output ◀───────────────────────┘
//
// It promises:
//
//   - A connection's requests take effect and are answered in their order, its writes without a gap.
//   - An event comes after the reply that set its watch, and before any reply that shows the change.
//   - A client gives its connection up before its session can expire.
//   - Memory is bounded, whatever clients send or fail to read.
package zkserve
