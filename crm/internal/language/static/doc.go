// Package static queries a policy.Config without evaluating rules that depend on the node or the time. The
// configuration decoder and the lints use it. Only the policy engine can compute the effective values for a
// given node and time.
package static
