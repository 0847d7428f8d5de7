// Package roll is the record of a rolling change, as a part of the replicated state. Pure.
//
// Each node has one turn:
//
//	queued ─▶ draining ─▶ running ─▶ returning ─▶ checking ─▶ done
//	 │  ▲     standby     command    a member     online, and well
//	 ▼  │                 or reboot  again        for a while
//	asking ─▶ unneeded
//
// The turns that begin together are a wave, and the next wave begins when they are all done. Package roller
// decides on each step, and crm/state/roll.go applies it.
package roll
