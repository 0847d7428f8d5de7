// Package track is the agent "track": it runs a script or check again and again, as keepalived's vrrp_script does,
// and keeps the result in the node attribute of the resource's name.
//
// The runs are made by the daemon. A started resource has a record in the run directory, which holds its result.
//
// Invariants:
//
//   - A start ends only when the cluster has the first result.
//   - A failing script is no failure of the resource: the monitor says "degraded", and nothing is restarted.
//   - A restart of the daemon changes no result. A run that it breaks off does not count, and the next daemon
//     goes on from the record at its first monitor or watch.
//   - After a stop, no process of the script is left.
package track
