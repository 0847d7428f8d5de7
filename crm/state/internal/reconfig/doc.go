// Package reconfig finds what a new configuration removes and renames.
//
// A removed resource must stop under its old configuration. The proposer of a change calls [Removals], and
// the result travels in the command. Until those resources have stopped, [During] gives the configuration
// that counts: the new one, with the old parts in place of what waits for them.
//
// It sees configurations only, never the state of the cluster.
package reconfig
