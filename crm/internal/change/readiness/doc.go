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
//   - A failed start keeps a resource off the node. When a check finds that the missing prerequisite is back,
//     the failure is cleared so that the cluster can try again. This happens once for each such recovery, so
//     a start that keeps failing is not retried in a loop.
package readiness
