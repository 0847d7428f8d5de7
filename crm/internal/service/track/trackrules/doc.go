// Package trackrules contains the safety rules for changes that affect resources placed by a node health
// test, such as a tracked script.
//
// Usually such a test only makes a resource prefer the nodes that pass it, and no constraint ties the
// resource to the tested service. The policy engine is therefore unaware of the dependency that these rules
// protect.
package trackrules
