// Package guard evaluates safety rules against a proposed cluster change before it is committed.
//
// A [Rule] is a function without side effects. Its input, a [Case], holds the cluster's state and plan before
// and after the change, and the results of queries to the nodes. Every rule is applied to every change, so
// commands need no safety checks of their own. Package rules lists the rules.
package guard
