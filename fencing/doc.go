// Package fencing contains the logic that powers off or isolates an unresponsive node, so that its resources
// can safely start elsewhere.
//
// The package uses no I/O, clock, goroutines or randomness. [Plan] groups the devices that can fence a node
// into levels, which are tried in order, or explains what to change if there are none. An [Operation] is the
// state machine for fencing one node: it takes events and the time, and returns effects.
//
// An operation runs the "off" action on every device of a level, queries the devices to verify the result,
// and checks that the target sends no more heartbeats. If a device fails, hangs or falsely reports success,
// the operation tries the next level. It fails when no level remains.
//
// Guarantees:
//
//   - A node counts as fenced in only three cases. In the usual case, all devices of one level succeeded, no
//     status query contradicted them, and the node then stayed silent. Otherwise, the node must have
//     rebooted, or an operator must confirm that it is off. [Confirmed] is emitted once and carries the
//     proof, a [Receipt].
//   - A receipt applies to one boot of one node: [Receipt.Covers] is false for any later boot.
//   - Late, duplicate and unrelated results are ignored.
//   - A reboot powers the node off, verifies that, and powers it on only after the receipt is [Recorded]. A
//     repeated operation therefore never affects a fresh boot.
//   - A failure to power on is reported and never invalidates a receipt.
//
// The package never runs a program, never waits and never decides which node should be fenced. Sub-package
// agent runs fence agents, executor carries out the effects, hostagent is a fence device for hosts that a
// test bed or the demo starts.
//
// Usage:
//
//	levels, problems := fencing.Plan("n3", devices, topologies, attrs, fencing.Reboot)
//	op := fencing.New(fencing.Spec{ID: "f-12", Target: "n3", Boot: 7,
//		Action: fencing.Reboot, Levels: levels, Timing: fencing.DefaultTiming()}, now)
//	for _, e := range op.Step(now, fencing.Tick{}) {
//		// carry out e, hand the answers to op.Step
//	}
package fencing
