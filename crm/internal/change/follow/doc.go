// Package follow reports the progress of a committed change until the cluster has finished acting on it.
//
// Each wait covers one change, and ignores operations that were already running or blocked before that
// change.
package follow
