// Package advice suggests the smallest change that would allow a resource to run on a node.
//
// The policy engine can list the obstacles that keep a resource off a node, such as a ban or the node's
// standby mode. This package proposes one change to remove each obstacle. It then reruns the engine, omitting
// one change at a time, and drops the changes that prove unnecessary.
//
// The changes are evaluated on a copy of the input, so the cluster is never modified.
//
//	x, err := policy.Explain(in, "web", "")
//	fmt.Println(advice.Fixes(in, x)["n2"])
package advice
