// Package lint finds what is well written in a configuration and still harmful: two owners of one address,
// a file system without fencing, a timeout that no agent can keep.
//
// A lint is a pure function from a configuration to findings, and one row in table.go. It says how bad each
// finding is if it is new. [Check] alone decides between error and warning: it runs the lint on the configuration
// in force too, and lets [finding.Weigh] spare what was there before and what -F allows.
//
// To add a lint, write the function beside those on its subject, and add its code and its row.
package lint
