// Package precheck verifies, before a change is applied, that the nodes can run the affected resources.
//
// A [Round] is the set of checks for one change. [Changes] creates a Round for a new configuration, [Arrivals.Place]
// for resources that move to a node, and lbcheck.Arriving for a load balancer that moves. Each node runs its checks
// with [Machine.Answer], and the caller passes the responses to [Round.Take].
//
// Each check is a [Question] sent to a node, and each problem is reported as a finding (a diagnostic). Nodes
// also check themselves periodically: [Posts] lists those checks and converts failures into node faults.
//
// question.go lists the kinds of check. Each kind has a file with the code that requests, runs and evaluates
// it.
//
// The main check is the resource agent's validate-all action. A built-in agent distinguishes an invalid
// parameter (code 6) from something missing on one node (code 5). Third-party agents also return these codes
// when their data is on a shared disk that is not yet mounted. Their failure is therefore only a warning if a
// resource that starts earlier, such as a file system, could provide what is missing.
//
// A finding has the level Warn if the change may still succeed, NeedsForce if no node can currently run the
// resource, and Refuse if no node ever could, as with an invalid parameter. The finding's Object field names
// the parameter concerned.
//
// Checks modify nothing. Secrets stay on their node: requests carry references, and secret values are removed
// from responses.
package precheck
