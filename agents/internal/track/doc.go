// Package track has the agents "track" and "ping", which test a node again and again and keep the result in a node attribute.
//
// The first runs a script or check, as keepalived's vrrp_script does. The second counts the hosts that answer, as ocf:pacemaker:ping does.
//
// The runs are made by the daemon. A started resource has a record in the run directory, which holds its result.
//
// Invariants:
//
//   - A start ends only when the cluster has the first result.
//   - A failing script is no failure of the resource: the monitor says "degraded", and nothing is restarted.
//   - A restart of the daemon changes no result. A run that it breaks off does not count, and the next daemon
//     goes on from the record at its first monitor or watch.
//   - Nor does a restart of the resource: its result stands until the new runs contradict it.
//   - After a stop, no process of the script is left.
package track
