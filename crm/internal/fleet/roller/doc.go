// Package roller chooses the next step of a roll: a rolling update of nodes, a rollout of files and
// parameters, or a rolling restart of services. It runs on the leader, performs no I/O, and never delays a
// failover.
//
// All progress is stored in the replicated state. A new leader therefore continues the roll, and restarts
// only its timers: the timeouts and the settle time. The settle time is how long a changed node must stay
// healthy.
//
// Invariants of a rolling update of nodes:
//
//   - No more nodes are out of service than the roll allows. A node counts as out of service until it is
//     healthy again.
//   - Each wave (batch of nodes) begins only if quorum holds without it, no service would stop, and no safety
//     rule refuses to put it in standby. Quorum is checked again between draining the nodes and running the
//     command.
//   - After the first failure anywhere in the cluster, no further node is taken out of service.
//
// Invariants of rollouts and rolling restarts (service*.go):
//
//   - One node changes at a time, and the next begins only after that node's services are healthy.
//   - A failure on the changing node stops the roll. A failure elsewhere only delays it.
package roller
