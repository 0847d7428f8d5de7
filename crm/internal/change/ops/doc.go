// Package ops executes administrators' requests to the cluster, independently of the transport that delivered
// them.
//
// Each operation is a method of [Request]. Every operation that modifies the cluster builds a [Change] and
// passes it to [Request.Submit], which runs these steps:
//
//   - It predicts the actions that the change would cause.
//   - It checks the safety rules, and queries the nodes for any information that the rules need.
//   - If the rules accept the change, it makes any preparations, such as probing the current state of
//     resources.
//   - It proposes the change to the replicated log.
//
// A change has no effect until the safety rules (package rules) have accepted it.
package ops
