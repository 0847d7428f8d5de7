package control

import "github.com/holdfast-ha/holdfast/policy"

// Rest is the former name of [SuspendVote].
//
// Deprecated: Use [SuspendVote].
type Rest = SuspendVote

// Unprotected says why no working fence device could fence a node, or "". It ignores what was found against devices.
//
// Deprecated: Use [Decision.Unprotected].
func Unprotected(c *policy.Config, plan *policy.Plan, node string) string {
	return (&Decision{Input: policy.Input{Config: c}, Plan: plan}).Unprotected(node)
}
