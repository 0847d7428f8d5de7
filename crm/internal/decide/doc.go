// Package decide computes the cluster's next actions from its state. A [Decision] holds the policy engine's
// plan, and identifies the actions that may begin now and those that must wait.
//
//	state ──▶ policy ──▶ spare nodes ──▶ place around unfit nodes ──▶ fencing gate ──▶ Decision
//
// The leader's controller and change previews both use this package, so they always agree. It performs no I/O
// and takes the time as an argument.
package decide
