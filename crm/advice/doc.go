// Package advice suggests the smallest change that would allow a resource to run on a node.
//
// It takes the obstacles in a policy engine explanation and proposes a change for each. It then reruns the
// engine without each change in turn, and drops the unnecessary ones.
//
// The changes are evaluated on a copy of the input, so the cluster is never modified.
//
//	x, err := policy.Explain(in, "web", "")
//	fmt.Println(advice.Fixes(in, x)["n2"])
package advice
