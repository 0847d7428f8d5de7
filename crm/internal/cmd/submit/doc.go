// Package submit sends a change to the cluster: it shows the plan, asks, and follows the change until it has had
// its effect.
//
// The daemon judges changes. This package shows its findings, and never decides whether a change is safe.
package submit
