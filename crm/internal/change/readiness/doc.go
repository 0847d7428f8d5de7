// Package readiness tracks whether a node lacks something it would need in a failover, such as a systemd
// unit, program, user or device.
//
// The checks come from package precheck, which also serves 'crm doctor' and change previews. A [Scheduler]
// determines which check is due, which faults are active, and which failed start should be retried. The
// caller runs the checks and supplies the time.
//
// Invariants:
//
//   - No check runs while the node is starting or stopping a resource.
//   - A fault becomes active after two consecutive checks report it, and clears at the first check that does
//     not.
//   - A failed start is cleared once each time its cause disappears.
package readiness
