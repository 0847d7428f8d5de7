// Package executor runs the resource operations that the leader assigns to the local node, and monitors the
// node's resources.
//
// The leader assigns an operation by writing an order to the replicated log. Sync selects the orders for this
// node and this incarnation (run) of its daemon. Each resource has a queue, called a lane, so its operations
// run sequentially and different resources never wait for each other. Health checks bypass these queues. The
// result of every order is reported to the log, whereas recurring monitors and health checks report only
// changes.
//
// Guarantees:
//
//   - An order is never executed if it belongs to another incarnation, predates this daemon's join, has an
//     outdated Raft term, or was cancelled while queued.
//   - An order is executed at most once. Its result is resent until the log records it or rejects it as
//     obsolete.
//   - A resource's monitors and watches are stopped before a stop, start, promote or demote, so they cannot
//     report a stale state.
//   - Unfinished agent operations of a previous daemon are terminated before this daemon joins.
//
// The executor never retries an operation, moves a resource or fences a node on its own.
package executor
