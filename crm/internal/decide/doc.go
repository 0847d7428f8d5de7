// Package decide computes the cluster's next actions from its state. A [Decision] holds the policy engine's
// plan, and identifies the actions that may begin now and those that must wait.
//
// The package adjusts the engine's plan in three ways:
//
//   - The engine fences a node on which a resource fails to stop. This package cancels that fencing where it
//     would do more harm than good, for example if the cluster would lose quorum. The resource then stays
//     blocked on that node, and starts nowhere else.
//   - It keeps a resource off nodes that lack a prerequisite, such as a program or a systemd unit.
//   - It postpones actions that are unsafe on a node that cannot be fenced, such as starting a resource that
//     requires fencing.
//
// The leader's controller and change previews both use this package, so they always agree. It performs no I/O
// and takes the time as an argument.
package decide
