// Package decide computes the cluster's next actions from its state. A [Decision] holds the policy engine's
// plan, and identifies the actions that may begin now and those that must wait.
//
//	state ──▶ policy ──▶ spare nodes ──▶ place around unfit nodes ──▶ fencing gate ──▶ Decision
//
// Three stages adjust the engine's plan. The first spares a node that a resource failure would otherwise
// evacuate or fence, where only the resource needs to leave. The second keeps resources off unfit nodes,
// which lack something that those resources need. The third holds back actions that are unsafe on a node that
// cannot be fenced.
//
// The leader's controller and change previews both use this package, so they always agree. It performs no I/O
// and takes the time as an argument.
package decide
