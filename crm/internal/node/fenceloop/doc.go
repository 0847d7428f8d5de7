// Package fenceloop is the state machine that coordinates a node's fencing work, such as powering off an
// unresponsive peer. The daemon and the simulator both drive it, so the simulator tests the decisions that
// the daemon makes.
//
// The caller passes each event to [Loop.Step], with the time, the cluster state and the current membership.
// Step returns effects, such as a request to run a fence device or write to disk. The caller executes them
// and passes their results back as new events.
//
// The loop runs six kinds of job:
//
//	ordered.go    fence a node because the log orders it
//	takeover.go   when exactly half of the voters are lost, fence them to regain quorum
//	poweron.go    switch a fenced node on again
//	recovery.go   switch on a node that an interrupted fencing may have left off
//	unfence.go    give this node access to its disks
//	isolation.go  stop resources when this node has no majority, or was fenced and still runs
//
// The first two kinds share the code in attempt.go. Jobs never block: each step starts a request or a wait
// (wait.go), and registers the next step as a callback. The steps appear in each file in the order in which
// they run.
//
// The loop does no I/O and reads no clock. It does not choose the node to fence (crm/control and
// membership/core do), nor evaluate a device's result (fencing.Operation does). docs/dev/fencing.md lists its
// rules.
//
//	loop := fenceloop.New(name, rand.Float64)
//	effects := loop.Step(input, fenceloop.Started{Notes: notesOnDisk})
package fenceloop
