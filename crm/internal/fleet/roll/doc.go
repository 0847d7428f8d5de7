// Package roll defines the replicated state of a roll, a change that is applied to a few nodes at a time. A
// roll runs a command or reboot on each node, rolls out new files and parameters, or restarts services. The
// package performs no I/O.
//
// One node's part of a roll is called a turn. For a command or reboot, a turn has these states:
//
//   - queued: The node is waiting for its turn.
//   - asking: In this optional state, the node is asked whether it needs a reboot. If so, the turn is queued
//     again; otherwise it finishes as "unneeded".
//   - draining: The node is in standby, and its resources are moving to other nodes.
//   - running: The node is running the command or rebooting.
//   - returning: The roll is waiting for the node to rejoin the cluster.
//   - checking: The node is online again, and must stay healthy for a set time.
//   - done: The turn has succeeded.
//
// Turns that begin together form a wave, and the next wave begins when all of them are done. Rollouts and
// rolling restarts use the states described in service.go. Package roller chooses each step, and package
// state applies it.
package roll
