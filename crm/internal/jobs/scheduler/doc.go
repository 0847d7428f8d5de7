// Package scheduler decides when jobs run and on which nodes. It runs on the leader, alongside the controller
// that places services.
//
// From the cluster state, the placement of services and the current time, it computes orders for the nodes.
// The caller writes these orders to the replicated log.
//
// Jobs never move or stop a service, or delay a failover. The policy engine places services without regard to
// jobs, and jobs are placed afterwards. If a service's move makes a node ineligible for a job, the job leaves
// that node.
//
// All durable state is in the replicated log. A new leader resets only the rate limit and the timer for
// draining a node.
package scheduler
