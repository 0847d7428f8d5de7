// Package lint detects configurations that are valid but harmful, such as two resources with the same
// address, a file system without fencing, or a timeout that is too short.
//
// A lint is a function without side effects that returns findings (diagnostics), each with the severity that
// applies if the problem is new. [Check] decides between error and warning: it also runs the lint on the
// active configuration, to find out which problems already exist. [finding.Weigh] downgrades those problems,
// and any that the force flag (-F) overrides.
//
// To add a lint, write the function next to related ones, define its code, and add a row to table.go.
package lint
