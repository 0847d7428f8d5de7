// Package readiness keeps a node's knowledge of what it would lack in a failover: a unit, a program, a user, a device.
//
// The questions and their judgement are those of package precheck, which also serves 'crm doctor' and the plans. A
// [Scheduler] says which question is due, which faults stand, and which failed start deserves another try. It asks nothing
// itself, and takes the time as an argument.
//
// Invariants:
//
//   - Nothing is asked while the node starts or stops a resource.
//   - A fault stands only when two answers in a row agree on it, and ends with the first answer without it.
//   - A failure is cleared once for each time that its cause has gone.
package readiness
