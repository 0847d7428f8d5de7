// Package guard judges a change by a table of rules.
//
// A [Rule] is a pure function of a [Case]: the state and the decision before and after the change, and what the
// nodes have answered. Every rule sees every change, so no command has a list of guards of its own. The table is
// in package rules.
package guard
