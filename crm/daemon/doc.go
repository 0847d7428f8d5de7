// Package daemon runs one cluster node. It connects the packages that make decisions, which perform no I/O,
// to goroutines, timers, the network and the disk.
//
// The daemon has these main components:
//
//   - Membership tracks which nodes are alive and delivers the entries of the replicated log.
//   - The state machine applies those entries to the cluster state.
//   - The controller loop, which is active only on the leader, decides which operations the nodes must
//     perform. It writes them to the log as orders.
//   - The executor performs the resource operations that are ordered for this node.
//   - The fencing loop powers off or isolates failed nodes, and restores this node's access to shared disks.
//   - The API server answers the command line and other nodes.
//
// The loops make no decisions themselves: they call packages such as control and fenceloop, and execute the
// returned effects. A daemon crash loses nothing that was acknowledged: orders and results are in the
// replicated log, and resources keep running until the next daemon adopts them.
package daemon
