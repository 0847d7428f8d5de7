// Package roll defines the replicated state of a roll, a change that is applied to a few nodes at a time. A
// roll runs a command or reboot on each node, rolls out new files and parameters, or restarts services. The
// package performs no I/O.
//
// One node's part of a roll is called a turn. For a command or reboot, a turn has these states:
//
//	queued ─▶ draining ─▶ running ─▶ returning ─▶ checking ─▶ done
//	 │  ▲     standby     command    a member     online, and healthy
//	 ▼  │                 or reboot  again        for a while
//	asking ─▶ unneeded
//
// Turns that begin together form a wave, and the next wave begins when all of them are done. Rollouts and
// rolling restarts use the states described in service.go. Package roller chooses each step, and package
// state applies it.
package roll
