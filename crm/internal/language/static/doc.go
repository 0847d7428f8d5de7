// Package static reads a policy.Config without evaluating rules that depend on the node or the time. Only the policy
// engine can compute the effective values for a given node and time.
//
// A [View] resolves a value as the engine does: through scores, references, templates, enclosing resources and
// defaults. [Lookup] does the same for one list of sets, and [Written] lists pairs without choosing between them.
package static
