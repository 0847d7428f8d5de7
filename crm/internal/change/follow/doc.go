// Package follow reports the progress of a committed change until the cluster has finished acting on it.
//
// For example, after "crm resource move" it reports the resource's stop on the old node and its start on the
// new one. It does not wait for operations that were already running or blocked before the change.
package follow
