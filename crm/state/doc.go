// Package state defines the replicated state of a cluster, which changes only by applying commands committed
// to the Raft log.
//
// Apply takes a state and a log entry, and returns the next state and the command's result. [State.Input]
// converts a state into the input of the policy engine.
//
// A State is immutable once made: Apply copies what it changes and shares the rest, so any goroutine may keep
// a pointer and read it without a lock, and always sees a consistent snapshot.
//
// Guarantees:
//
//   - Identical logs produce identical states and byte-identical snapshots.
//   - Time comes from the commands, never from a clock.
//   - A stale command changes nothing and is reported as rejected. Examples are a configuration based on an
//     old version, an order based on outdated state, and the result of a cancelled operation.
//   - A node's operations and history belong to one boot and one incarnation (run) of its daemon. Orders and
//     results from an earlier one are invalid.
//
// Each kind of command is a row of the table in command.go. Its type and implementation are in the file for
// its topic, such as fencing.go.
//
// The package performs no I/O and decodes no HCL. Members may run different versions, whose decoders could
// produce different results. The node that proposes a configuration therefore sends both the text and its
// decoded form.
package state
