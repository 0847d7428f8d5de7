// Package reconfig determines which resources a new configuration removes or renames.
//
// A removed resource must stop under its old configuration. The proposer of a change calls [Removals], and
// includes the result in the log entry. Until those resources have stopped, [During] returns the effective
// configuration: the new one, with the old definitions retained for the parts that must wait for those stops.
//
// It sees configurations only, never the state of the cluster.
package reconfig
