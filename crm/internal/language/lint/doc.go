// Package lint detects configurations that are valid but harmful, such as two resources with the same
// address, a file system without fencing, or a timeout that is too short.
//
// A lint is a function without side effects that returns findings (diagnostics). [Check] runs the lints on
// both the proposed and the active configuration. An error that occurs in both becomes a warning, so that an
// existing problem does not block unrelated changes. The force flag (-F) also turns some errors into
// warnings; see [finding.Weigh].
//
// To add a lint, write the function next to related ones, define its code, and add a row to table.go.
package lint
