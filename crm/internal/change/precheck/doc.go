// Package precheck finds out before a change is in force whether its resources could run
// where they may.
//
//	policy.Validations ─▶ []Question for each node ─▶ [Machine.Answer] there ─▶ [Judge] ─▶ []Finding
//
// A node is asked whether it has the agent and the secrets, and what the agent says to
// validate-all. The answers are judged by what is certain. An agent of Holdfast's own tells
// a parameter that is wrong everywhere (6) from what its node lacks (5). Agents that others
// wrote mostly look at their surroundings as well: one whose data is on a shared disk
// that is not mounted says that it is not installed, or not configured, and all is well. So
// what they say is a warning, unless nothing around them can explain it.
//
// The nodes also say which names of disks are one device there: two resources that mount
// one disk destroy it.
//
// The values of secrets stay on their node: questions carry references, and what an agent
// says is cleaned of values.
//
// It never changes anything: validate-all does not.
package precheck
